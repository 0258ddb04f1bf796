#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A single Apache Kafka broker for tests and benchmarks.
#     broker.sh BUILD                        installs what it needs
#     broker.sh BUILD DIR HOST PORT PORT2    becomes the broker at HOST:PORT, with its data in DIR
# Lines of DIR/extra.properties override its settings.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
jars=$(cd "$1" && pwd)/kafka
if [ $# = 1 ]; then
  exec 9> "$jars.lock" # several tests may start at once
  flock 9
  "$here/../../../deploy/install-deps" --kafka
  if ! cmp -s "$here/pom.xml" "$jars/pom.xml"; then
    rm -rf "$jars"
    mvn -q -B -f "$here/pom.xml" dependency:copy-dependencies -DoutputDirectory="$jars" >&2
    cp "$here/pom.xml" "$jars/"
  fi
  exit
fi
data=$2 host=$3 port=$4 controller=$5
mkdir -p "$data"
cat > "$data/server.properties" << EOF
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@$host:$controller
listeners=PLAINTEXT://$host:$port,CONTROLLER://$host:$controller
advertised.listeners=PLAINTEXT://$host:$port
controller.listener.names=CONTROLLER
log.dirs=$data/log
auto.create.topics.enable=false
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
broker.session.timeout.ms=4000
broker.heartbeat.interval.ms=500
log.retention.check.interval.ms=500
log.initial.task.delay.ms=500
log.cleaner.backoff.ms=500
log.cleaner.dedupe.buffer.size=4194304
EOF
[ ! -f "$data/extra.properties" ] || cat "$data/extra.properties" >> "$data/server.properties"
java=(java -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$jars/*")
if [ ! -d "$data/log" ]; then
  "${java[@]}" kafka.tools.StorageTool format -t c291ay10ZXN0LWJyb2tlcg -c "$data/server.properties"
fi
exec "${java[@]}" kafka.Kafka "$data/server.properties"
