/** The fleet version that clients and machines see. A higher one makes fleetctl 1.0 print a warning. */
export const fleetVersion = '1.0.0';
