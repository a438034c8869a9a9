apiVersion: v2
name: atoll
description: Video conferencing server whose nodes form a mesh
type: application
version: 0.0.0
appVersion: "0"
home: https://github.com/atoll-mesh/atoll
