// The size from which fleet's machines limit their load. They then poll during a burst of changes
// and let heartbeats go before reads.
export const largeClusterMin = 9;
