# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: souk
description: An inventory and recommendation cluster
version: 0.5.0
kubeVersion: ">=1.30.0-0"
