// Limits the output that the engine keeps for each of a cluster's containers. By default, Docker keeps all of it.
import type Docker from 'dockerode';

/** The options depend on the driver, so the engine's default driver cannot be used. */
export const limitedLogConfig: NonNullable<Docker.HostConfig['LogConfig']> = {
  Type: 'json-file',
  Config: { 'max-size': '8m', 'max-file': '2' },
};
