apiVersion: v2
name: conclave
description: A fault-tolerant coordination service with ZooKeeper's protocol and a lock service
type: application
version: 0.4.0
appVersion: "0.4.0"
kubeVersion: ">=1.25.0-0"
keywords: [zookeeper, coordination, locks]
