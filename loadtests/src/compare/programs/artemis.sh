#!/bin/sh
# Starts ActiveMQ Artemis. It syncs its journal by default, and `create` tunes the time of a batch to the disk.
set -eu
program=$1 data=$2 port=$3

# The default port takes every protocol.
"$program" create "$data" --silent --nio --no-web --allow-anonymous --user compare --password compare \
    --host 127.0.0.1 --default-port "$port" \
    --no-amqp-acceptor --no-hornetq-acceptor --no-mqtt-acceptor --no-stomp-acceptor
# Each CONNECT holds a thread until its session is stored. With the default of 30 threads, many at once time out.
echo threadPoolMaxSize=-1 >"$data/etc/broker.properties"
exec "$data/bin/artemis" run
