// The files that a node is given before its first start: its cloud-config as the user wrote it, its addresses,
// the cluster's CA, and what its units and logins find in their environment. Pure.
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
  /** The command of its store's unit, where that is not our store. */
  readonly command?: readonly string[];
  /** Runs before that. */
  readonly before?: string;
  /** The certificate of the cluster's CA (PEM). */
  readonly authority: string;
  /** The public key that `corral ssh` logs in with, as authorized_keys has it. */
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
    // CoreOS's own place for the user-data of an installed machine.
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
 * The units of the cloud-config, for those who ask how they are. systemd forgets a oneshot that has
 * ended, unless another unit refers to it: ours does, by a relation that never does anything.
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

/** The engine starts with the subnet of flanneld, where the node is to have one, by whatever it is asked for. */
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
 * The unit files as coreos-cloudinit lays them at the first boot: systemd, which finds them when it
 * starts, need not read all units anew then.
 */
export function unitFiles(node: NodePlan): readonly PutFile[] {
  const data = userDataOf(node);
  if (data.kind !== 'cloud-config') return [];
  // The node itself tells what cannot be done.
  const steps = planCloudConfig(data.config, {}, { onFailure: () => undefined });
  return steps.flatMap((step): PutFile[] => {
    if (step.kind !== 'file' || step.owner !== '') return [];
    const { path, bytes, mode } = step;
    return /^\/(etc|run)\/systemd\/system\//.test(path)
      ? [{ path, text: String(bytes), mode }]
      : [];
  });
}

/** The variables that every unit and every login of a node has. */
function nodeVariables(node: NodePlan): Readonly<Record<string, string>> {
  const [store] = nodeUrls(node).client;
  return {
    // The bundle has the cluster's CA; Node alone does not read it.
    SSL_CERT_FILE: bundle,
    NODE_EXTRA_CA_CERTS: bundle,
    ...(store === undefined
      ? {}
      : { ...withMarkerVariables({ ETCDCTL_ENDPOINTS: store }), FLANNELD_ETCD_ENDPOINTS: store }),
    ...lockVariables(node),
  };
}

/** (systemd-system.conf(5), DefaultEnvironment=) */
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
