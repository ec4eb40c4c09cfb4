apiVersion: v2
name: mpreg-bridge
description: A gateway that shares selected functions between isolated MPREG clusters
type: application
version: 0.9.0
appVersion: 0.9.0
keywords: [mpreg, federation, gateway]
annotations: {licenses: Apache-2.0}
kubeVersion: ">=1.27.0-0"
