// Generates the files that a node receives before its first start: the user's unmodified
// cloud-config, its addresses, the cluster's CA, and the environment of its units and login shells.
// Does no I/O.
import { quoteUnitFileWord, withMarkerVariables } from '@corral/kit';
import { planCloudConfig } from '@corral/cloudinit';
import { userDataOf } from '../../../model/plan/cloud-config.js';
import { nodeUrls } from '../../../model/store-settings/store-urls.js';
import type { NodePlan } from '../../../model/plan/cluster-plan.js';
import {
  lockVariables,
  fleetSettings,
  fleetSettingsPath,
} from '../../../model/store-settings/fleet-and-locksmith.js';
import { storeDropIn, storeDropInPath } from '../../../model/store-settings/store-unit.js';
import type { PutFile } from '../archive/tar.js';

export type NodeFilesOptions = {
  readonly node: NodePlan;
  /** The command of the store's unit, if the node does not run Corral's store. */
  readonly command?: readonly string[];
  /** A command that runs before the store starts. */
  readonly before?: string;
  /** The certificate of the cluster's CA (PEM). */
  readonly authority: string;
  /** The public key that `corral ssh` logs in with, in authorized_keys format. */
  readonly publicKey: string;
};

const bundle = '/etc/ssl/certs/ca-certificates.crt';

export function nodeFiles({
  node,
  command = [],
  before = '',
  authority,
  publicKey,
}: NodeFilesOptions): readonly PutFile[] {
  const environment = nodeVariables(node);
  const { address } = node;
  return [
    // The standard location of user data on an installed CoreOS machine.
    {
      path: '/var/lib/coreos-install/user_data',
      text: node.cloudConfig.text,
      mode: 0o600,
    },
    {
      path: '/etc/environment',
      text: `COREOS_PRIVATE_IPV4=${address}\nCOREOS_PUBLIC_IPV4=${address}\n`,
    },
    { path: fleetSettingsPath, text: fleetSettings(node) },
    { path: '/etc/corral/ca.pem', text: authority },
    { path: '/etc/corral/authorized_keys', text: `${publicKey.trim()}\n` },
    { path: '/etc/systemd/system.conf.d/50-corral.conf', text: managerConfig(environment) },
    { path: '/etc/profile.d/corral.sh', text: profile(environment) },
    ...namedUnits(node),
    { path: '/etc/systemd/system/docker.service.d/20-flannel.conf', text: engineDropIn(node) },
    ...storeOverrides(node, command, before),
  ];
}

/**
 * Returns the files that let status queries report the cloud-config's units. systemd unloads a
 * finished oneshot unit unless another unit refers to it. So `corral-node.service` refers to these
 * units, through a dependency that has no effect.
 */
function namedUnits(node: NodePlan): readonly PutFile[] {
  const data = userDataOf(node);
  const units = data.kind === 'cloud-config' ? data.config.units : [];
  const names = units.map(({ name }) => name).filter((name) => /^[\w:.@\\-]+$/.test(name));
  const isTemplate = (name: string): boolean => name.includes('@.');
  const patterns = names.map((name) => (isTemplate(name) ? name.replace('@.', '@*.') : name));
  const kept = names.filter((name) => !isTemplate(name)).join(' ');
  return [
    { path: '/etc/corral/units', text: patterns.map((name) => `${name}\n`).join('') },
    {
      path: '/etc/systemd/system/corral-node.service.d/50-units.conf',
      text: `[Unit]\nPropagatesReloadTo=${kept}\n`,
    },
  ];
}

/**
 * Returns a drop-in that makes Docker pull in flanneld if the cloud-config starts or enables it.
 * Docker then uses flannel's subnet, however it is activated.
 */
function engineDropIn(node: NodePlan): string {
  const data = userDataOf(node);
  const units = data.kind === 'cloud-config' ? data.config.units : [];
  const isWanted = units.some(
    ({ name, command, enable, mask }) =>
      name === 'flanneld.service' && !mask && (enable || /start$/.test(command)),
  );
  return `[Unit]\n${isWanted ? 'Wants=flanneld.service\n' : ''}`;
}

/**
 * Returns the unit files that coreos-cloudinit writes at the first boot. If they already exist when
 * systemd starts, it does not have to reload all units later.
 */
export function unitFiles(node: NodePlan): readonly PutFile[] {
  const data = userDataOf(node);
  if (data.kind !== 'cloud-config') return [];
  // Ignore failures here. The node reports them when it applies the cloud-config.
  const steps = planCloudConfig(data.config, {}, { onFailure: () => undefined });
  return steps.flatMap((step): PutFile[] => {
    if (step.kind !== 'file' || step.owner !== '') return [];
    const { path, bytes, mode } = step;
    return /^\/(etc|run)\/systemd\/system\//.test(path)
      ? [{ path, text: String(bytes), mode }]
      : [];
  });
}

/** Returns the environment variables of every unit and login shell on the node. */
function nodeVariables(node: NodePlan): Readonly<Record<string, string>> {
  const [store] = nodeUrls(node).client;
  return {
    // The system bundle includes the cluster's CA, but Node.js does not read it by default.
    SSL_CERT_FILE: bundle,
    NODE_EXTRA_CA_CERTS: bundle,
    ...(store === undefined
      ? {}
      : { ...withMarkerVariables({ ETCDCTL_ENDPOINTS: store }), FLANNELD_ETCD_ENDPOINTS: store }),
    ...lockVariables(node),
  };
}

/** Formats the variables as the default environment of all units. (systemd-system.conf(5), DefaultEnvironment=) */
function managerConfig(environment: Readonly<Record<string, string>>): string {
  const words = Object.entries(environment).map(([name, value]) =>
    quoteUnitFileWord(`${name}=${value}`),
  );
  return `[Manager]\nDefaultEnvironment=${words.join(' ')}\n`;
}

function profile(environment: Readonly<Record<string, string>>): string {
  const lines = Object.entries(environment).map(([name, value]) => `export ${name}='${value}'\n`);
  return lines.join('');
}

function storeOverrides(
  node: NodePlan,
  command: readonly string[],
  before: string,
): readonly PutFile[] {
  const text = storeDropIn(node, command, before);
  return text === '' ? [] : [{ path: storeDropInPath, text }];
}
