#!/bin/sh
# Starts a node of RabbitMQ. Persistent sessions get quorum queues, because classic ones acknowledge before they sync.
set -eu
program=$1 data=$2 port=$3 node=$4

cat >"$data/rabbitmq.conf" <<END
listeners.tcp = none
log.console.level = warning
mqtt.listeners.tcp.1 = 127.0.0.1:$port
mqtt.durable_queue_type = quorum
mqtt.prefetch = 256
mqtt.mailbox_soft_limit = 0
cluster_formation.peer_discovery_backend = classic_config
END
for member in $(seq 0 "$node"); do
    echo "cluster_formation.classic_config.nodes.$member = node$member@localhost"
done >>"$data/rabbitmq.conf"
echo '[rabbitmq_mqtt].' >"$data/plugins"

# Erlang may be installed beside the program. Its port mapper would stay as a daemon, unless one runs already.
PATH=$(realpath "$(dirname "$program")"):$PATH
if [ "$node" = 0 ]; then
    setpriv --pdeathsig KILL epmd &
fi

export RABBITMQ_NODENAME="node$node@localhost" RABBITMQ_DIST_PORT=$((25672 + node))
export RABBITMQ_CONFIG_FILE="$data/rabbitmq.conf" RABBITMQ_ENABLED_PLUGINS_FILE="$data/plugins"
export RABBITMQ_MNESIA_BASE="$data" RABBITMQ_LOG_BASE="$data" RABBITMQ_LOGS=-
# With this, the broker replaces its start script, and so is the process that is measured.
export RUNNING_UNDER_SYSTEMD=true
exec "$program"
