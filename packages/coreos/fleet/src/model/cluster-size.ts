// The size from which fleet's machines limit their load. They then share outage votes, poll during a burst
// of changes and let heartbeats go before reads and starts, and the engine allows for those late reads.
export const largeClusterMin = 9;

/** The number of machines with a lower ID. Machines use it to take turns without coordination. */
export function rankOf(machineId: string, machines: ReadonlyMap<string, unknown>): number {
  return [...machines.keys()].filter((id) => id < machineId).length;
}
