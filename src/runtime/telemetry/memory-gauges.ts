/** The gauges of the server that holds a queue. They have no sample if it has no limit. */

export const MEMORY_GAUGES = [
  { name: "echomq_queue_memory_used_bytes", help: "Memory in use on the queue's server.", field: "usedBytes" },
  { name: "echomq_queue_memory_max_bytes", help: "The maxmemory of the queue's server.", field: "maxBytes" },
] as const;
