# Three nodes on one machine, for evaluation:
#
#   make image
#   export WEIR_CLUSTER_KEY=$(head -c 32 /dev/urandom | base64)
#   docker compose -f deploy/compose.yaml up -d        # or docker-compose
#
# The nodes use mutual TLS with certificates derived from the cluster key. Clients use plain HTTP on loopback and on the private
# network. Before you open the ports to others, add a proxy with TLS or set --tls-cert and --tls-key.
version: "3.7"

# A node is ready only when a majority is running, so do not make one node depend on the health of another.
x-node: &node
  image: ${WEIR_IMAGE:-weir:dev}
  restart: unless-stopped
  stop_grace_period: 60s

x-settings: &settings
  WEIR_LISTEN: 0.0.0.0:8420
  WEIR_CLUSTER_LISTEN: 0.0.0.0:8421
  WEIR_GOSSIP_LISTEN: 0.0.0.0:8422
  WEIR_JOIN: node1:8422,node2:8422,node3:8422
  WEIR_BOOTSTRAP_EXPECT: "3"
  WEIR_ALLOW_PLAIN_HTTP: "true"
  WEIR_CLUSTER_KEY: ${WEIR_CLUSTER_KEY:?set it to 32 or more secret characters}
  # The token of the first administrator. If it is empty, one node generates a token and writes it to /data/root.key.
  WEIR_ROOT_KEY: ${WEIR_ROOT_KEY-}
  # The token of the first host, an application that acts for its users. If it is empty, it is in /data/host.key.
  WEIR_HOST_KEY: ${WEIR_HOST_KEY-}
  # Set it to 0 if little of a large disk is free.
  WEIR_MIN_FREE_SHARE: ${WEIR_MIN_FREE_SHARE-}
  # For connectors with another cluster in the same container network. For partners elsewhere, also publish port 8423 of each
  # node, and set its WEIR_FEDERATION_ADVERTISE to the public address.
  # WEIR_FEDERATION_LISTEN: 0.0.0.0:8423
  # WEIR_OUTBOUND_ALLOW: 172.16.0.0/12

services:
  node1:
    <<: *node
    ports: ["127.0.0.1:${WEIR_PORT_1-8420}:8420"]
    volumes: ["node1:/data"]
    environment:
      <<: *settings
      WEIR_NODE_ID: node1
      WEIR_ADVERTISE: node1

  node2:
    <<: *node
    ports: ["127.0.0.1:${WEIR_PORT_2-8430}:8420"]
    volumes: ["node2:/data"]
    environment:
      <<: *settings
      WEIR_NODE_ID: node2
      WEIR_ADVERTISE: node2

  node3:
    <<: *node
    ports: ["127.0.0.1:${WEIR_PORT_3-8440}:8420"]
    volumes: ["node3:/data"]
    environment:
      <<: *settings
      WEIR_NODE_ID: node3
      WEIR_ADVERTISE: node3

volumes:
  node1:
  node2:
  node3:
