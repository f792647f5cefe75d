"""A job of Spark whose executors exchange data. It starts its work when the file in its argument exists."""

import operator
import os
import socket
import sys
import time

from pyspark import SparkContext

with SparkContext(appName="shuffle") as spark:
    deadline = time.monotonic() + 300
    while not os.path.exists(sys.argv[1]) and time.monotonic() < deadline:
        time.sleep(1)
    numbers = spark.parallelize(range(1000), 8)
    print("sums", sorted(numbers.map(lambda number: (number % 2, number)).reduceByKey(operator.add).collect()))
    print("hosts", *sorted(numbers.map(lambda _: socket.gethostname()).distinct().collect()))
