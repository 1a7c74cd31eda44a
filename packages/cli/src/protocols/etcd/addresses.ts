// Where the command looks for etcd, as `--port` and `--env` say.
import { freePort } from '@corral/witness';
import type { Environment } from '../../context/proxies.js';
import { fillTemplates, needSingleAddress, readEnvTemplates } from '../../options/env-templates.js';
import type { EnvTemplate } from '../../options/env-templates.js';
import { readPorts } from '../../options/ports.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';

export type Addresses = {
  /** Of localhost; each leads to a living member. */
  readonly ports: readonly number[];
  readonly templates: readonly EnvTemplate[];
};

/** For one cluster: without `--port`, each gets a free port where a template needs one. Throws UsageError. */
export async function chooseAddresses({ port, env }: BootFlags): Promise<Addresses> {
  const templates = readEnvTemplates(env);
  const ports = readPorts(port) ?? (needSingleAddress(templates) ? [await freePort()] : []);
  return { ports, templates };
}

export function withTemplates(given: Environment, { ports, templates }: Addresses): Environment {
  return { ...given, ...fillTemplates(templates, given['ETCD_ENDPOINTS'] ?? '', ports[0]) };
}
