apiVersion: v2
name: kvstore
description: A replicated key-value store with equal nodes, for Redis, DynamoDB, HTTP and Akka.NET clients
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">= 1.27.0-0"
keywords: [key-value, database, redis, dynamodb, akka]
annotations:
  licenses: Apache-2.0
