// Determines from `--port` and `--env` the addresses at which the test command expects etcd.
import type { Environment } from '@corral/cluster';
import { readPorts, UsageError } from '@corral/kit';
import { findFreePort } from '@corral/fault-proxy';
import {
  fillTemplates,
  lacksPort,
  needsSingleAddress,
  readEnvTemplates,
} from '../../options/env-templates.js';
import type { EnvTemplate } from '../../options/env-templates.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';

export type Addresses = {
  /** Ports on localhost, each of which forwards to a live member. */
  readonly ports: readonly number[];
  readonly templates: readonly EnvTemplate[];
};

/**
 * Parses `--port` and `--env`. Without `--port`, each cluster gets its own free port if a template needs one.
 * Throws UsageError.
 */
export async function chooseAddresses({ port, env }: BootFlags): Promise<Addresses> {
  const templates = readEnvTemplates(env);
  if (port === undefined && lacksPort(templates)) {
    throw new UsageError(
      '--env: {host} does not include the port. Set another variable from {port}, or add the port that your tests use, such as --port 2379',
    );
  }
  const ports = readPorts(port) ?? (needsSingleAddress(templates) ? [await findFreePort()] : []);
  return { ports, templates };
}

export function withTemplates(
  environment: Environment,
  { ports, templates }: Addresses,
): Environment {
  return {
    ...environment,
    ...fillTemplates(templates, environment['ETCD_ENDPOINTS'] ?? '', ports[0]),
  };
}
