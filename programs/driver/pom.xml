<!-- `npm run driver` formats the sources and rebuilds the jar beside this file; `npm run lint:java` checks both. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
    <modelVersion>4.0.0</modelVersion>
    <groupId>pulumi-mesos</groupId>
    <artifactId>mesos-http-driver</artifactId>
    <version>0</version>
    <properties>
        <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
        <maven.compiler.release>8</maven.compiler.release>
        <built>${project.build.directory}/mesos-http-driver.jar</built>
        <shipped>${project.basedir}/mesos-http-driver.jar</shipped>
    </properties>
    <!-- Marathon and Metronome bring all of these. None is packed into the jar. -->
    <dependencies>
        <dependency>
            <groupId>org.apache.mesos</groupId>
            <artifactId>mesos</artifactId>
            <version>1.11.0</version>
        </dependency>
        <dependency>
            <groupId>org.apache.zookeeper</groupId>
            <artifactId>zookeeper</artifactId>
            <version>3.4.11</version>
            <exclusions>
                <exclusion>
                    <groupId>*</groupId>
                    <artifactId>*</artifactId>
                </exclusion>
            </exclusions>
        </dependency>
        <dependency>
            <groupId>com.fasterxml.jackson.core</groupId>
            <artifactId>jackson-databind</artifactId>
            <version>2.10.2</version>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-api</artifactId>
            <version>1.7.21</version>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-simple</artifactId>
            <version>1.7.21</version>
            <scope>test</scope>
        </dependency>
    </dependencies>
    <build>
        <directory>../../bin/driver</directory>
        <sourceDirectory>src</sourceDirectory>
        <testSourceDirectory>test</testSourceDirectory>
        <plugins>
            <plugin>
                <artifactId>maven-clean-plugin</artifactId>
                <version>3.4.0</version>
            </plugin>
            <plugin>
                <artifactId>maven-resources-plugin</artifactId>
                <version>3.3.1</version>
            </plugin>
            <!-- Eclipse's compiler can be pinned, so every JDK produces the same jar. -->
            <plugin>
                <artifactId>maven-compiler-plugin</artifactId>
                <version>3.11.0</version>
                <configuration>
                    <compilerId>eclipse</compilerId>
                    <failOnWarning>true</failOnWarning>
                </configuration>
                <dependencies>
                    <dependency>
                        <groupId>org.codehaus.plexus</groupId>
                        <artifactId>plexus-compiler-eclipse</artifactId>
                        <version>2.13.0</version>
                    </dependency>
                    <dependency>
                        <groupId>org.eclipse.jdt</groupId>
                        <artifactId>ecj</artifactId>
                        <version>3.33.0</version>
                    </dependency>
                </dependencies>
            </plugin>
            <plugin>
                <groupId>com.diffplug.spotless</groupId>
                <artifactId>spotless-maven-plugin</artifactId>
                <version>2.43.0</version>
                <configuration>
                    <java>
                        <includes>
                            <include>src/**/*.java</include>
                            <include>test/**/*.java</include>
                        </includes>
                        <palantirJavaFormat>
                            <version>2.50.0</version>
                        </palantirJavaFormat>
                    </java>
                </configuration>
            </plugin>
            <plugin>
                <artifactId>maven-checkstyle-plugin</artifactId>
                <version>3.6.0</version>
                <configuration>
                    <includeTestSourceDirectory>true</includeTestSourceDirectory>
                    <consoleOutput>true</consoleOutput>
                    <checkstyleRules>
                        <module name="Checker">
                            <module name="FileLength">
                                <property name="max" value="400"/>
                            </module>
                            <module name="TreeWalker">
                                <module name="AvoidStarImport"/>
                                <module name="ConstantName"/>
                                <module name="CyclomaticComplexity"/>
                                <module name="EmptyCatchBlock"/>
                                <module name="EqualsAvoidNull"/>
                                <module name="EqualsHashCode"/>
                                <module name="FallThrough"/>
                                <module name="FinalClass"/>
                                <module name="InnerAssignment"/>
                                <module name="MemberName"/>
                                <module name="MethodName"/>
                                <module name="MissingJavadocType"/>
                                <module name="MissingSwitchDefault"/>
                                <module name="NeedBraces"/>
                                <module name="SimplifyBooleanExpression"/>
                                <module name="StringLiteralEquality"/>
                                <module name="UnusedImports"/>
                                <module name="UnusedLocalVariable"/>
                            </module>
                        </module>
                    </checkstyleRules>
                </configuration>
            </plugin>
            <plugin>
                <artifactId>maven-antrun-plugin</artifactId>
                <version>3.1.0</version>
                <executions>
                    <execution>
                        <id>pack</id>
                        <phase>process-classes</phase>
                        <goals>
                            <goal>run</goal>
                        </goals>
                        <configuration>
                            <target>
                                <zip destfile="${built}" compress="false" filesonly="true" modificationtime="2020-01-01T12:00:00">
                                    <zipfileset file="MANIFEST.MF" prefix="META-INF"/>
                                    <fileset dir="${project.build.outputDirectory}"/>
                                </zip>
                            </target>
                        </configuration>
                    </execution>
                    <execution>
                        <id>ship</id>
                        <configuration>
                            <target>
                                <copy file="${built}" tofile="${shipped}" overwrite="true"/>
                            </target>
                        </configuration>
                    </execution>
                    <execution>
                        <id>compare</id>
                        <configuration>
                            <target>
                                <condition property="isCurrent">
                                    <filesmatch file1="${built}" file2="${shipped}"/>
                                </condition>
                                <fail unless="isCurrent" message="${shipped} does not match its sources: run npm run driver"/>
                            </target>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <!-- For the tests: Marathon's libraries, Metronome's older mesos.jar, and a shaded 1.4 like Spark's. -->
            <plugin>
                <artifactId>maven-dependency-plugin</artifactId>
                <version>3.8.1</version>
                <executions>
                    <execution>
                        <id>older</id>
                        <configuration>
                            <outputDirectory>${project.build.directory}/metronome</outputDirectory>
                            <artifactItems>
                                <artifactItem>
                                    <groupId>org.apache.mesos</groupId>
                                    <artifactId>mesos</artifactId>
                                    <version>1.7.0</version>
                                </artifactItem>
                                <artifactItem>
                                    <groupId>org.apache.mesos</groupId>
                                    <artifactId>mesos</artifactId>
                                    <version>1.4.0</version>
                                    <classifier>shaded-protobuf</classifier>
                                    <outputDirectory>${project.build.directory}/spark</outputDirectory>
                                </artifactItem>
                            </artifactItems>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>
</project>
