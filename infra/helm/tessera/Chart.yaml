apiVersion: v2
name: tessera
description: A multi-tenant MQTT cloud
version: 0.5.0
kubeVersion: ">= 1.30.0-0"
