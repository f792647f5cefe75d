#!/usr/bin/env bash
# The start script of the stand-in's worker package: unpacks the archive at its end, runs an agent and cleans up. Like the real one it
# always exits with 0, and leaves its lock and message queues behind when it is killed.
slots=${2:-@SLOTS@}
here=$PWD
if ! mkdir DDSWorker.lock 2>/dev/null; then
    echo "there is already a DDS session running in $here" >&2
    exit 1
fi
echo $$ >DDSWorker.pid
line=$(grep -a -n -m 1 '^PAYLOAD:$' "$0" | cut -d: -f1)
tail -n +$((line + 1)) "$0" | tar -xz || exit 1
export DDS_LOCATION=$here LC_ALL=C
if [ -f user_worker_env.sh ]; then
    . ./user_worker_env.sh
fi
queues=/dev/shm/DDSAI-$$-$(head -c 8 dds.sid)
for n in 0 1 2 3; do
    head -c 1000 /dev/zero >"${queues}_$n"
done
output=/dev/shm/DDSAO-$RANDOM$RANDOM$RANDOM$RANDOM
: >"$output"
agent=
told=
trap 'told=yes; [ -z "$agent" ] || kill -TERM "$agent"' TERM INT
python3 ./dds-agent start --slots "$slots" --group-name "@GROUP@" &
agent=$!
wait "$agent"
status=$?
if [ -n "$told" ]; then
    wait "$agent"
fi
echo "exit code: $status"
rm -rf "${queues}"_* "$output" DDSWorker.lock DDSWorker.pid
exit 0
