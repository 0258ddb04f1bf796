# SPDX-License-Identifier: Apache-2.0
# A nightly backup onto the claim souk-backups.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [cron-job.yaml]
