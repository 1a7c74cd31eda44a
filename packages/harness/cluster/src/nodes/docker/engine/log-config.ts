// Limits the output that the engine keeps for each of a cluster's containers. By default, Docker keeps all of it.
import type Docker from 'dockerode';

/**
 * Keeps at most two log files of 8 MB. The log driver is set explicitly, because the size options depend on
 * the driver.
 */
export const limitedLogConfig: NonNullable<Docker.HostConfig['LogConfig']> = {
  Type: 'json-file',
  Config: { 'max-size': '8m', 'max-file': '2' },
};
