apiVersion: v2
name: tessera
description: A multi-tenant MQTT cloud
version: 0.6.0-dev
kubeVersion: ">= 1.30.0-0"
