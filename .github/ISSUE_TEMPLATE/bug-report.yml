name: Bug report
description: EchoMQ does something other than what its documentation says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        Report a vulnerability privately instead, as SECURITY.md describes.
        Remove passwords and private job data from everything that you paste.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the `code` and stack of any error.
    validations:
      required: true
  - type: textarea
    id: reproduction
    attributes:
      label: How can we reproduce it?
      description: A short program with your queue and worker options helps most.
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of echomq doctor
      description: >-
        Run `npx --no echomq doctor QUEUE --url URL`, which only reads. Paste its output before you use `--repair`.
        If you use `memory:`, paste the result of `await queue.doctor()`.
      render: text
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions of EchoMQ and Node.js
      description: List every EchoMQ version that shares the queue.
    validations:
      required: true
  - type: input
    id: storage
    attributes:
      label: Storage
      description: >-
        `memory:`, `file:`, or the server and its version. Mention Cluster, Sentinel, a managed service or the native
        module.
    validations:
      required: true
