// Generates the files that a node receives before its first start: the user's unmodified
// cloud-config, its addresses, the cluster's CA, and the environment of its units and login shells.
// Does no I/O.
import { quoteUnitFileWord, withMarkerVariables } from '@corral/kit';
import { planCloudConfig } from '@corral/cloudinit';
import { getUserData } from '../../../model/plan/cloud-config.js';
import { getComposeSshPort } from '../../../model/plan/compose-plan.js';
import { listOptionDropIns } from '../../../model/store-settings/component-options.js';
import { nodeUrls } from '../../../model/store-settings/store-urls.js';
import { redirectVariables } from '../../../model/store-settings/outside-etcd.js';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import {
  locksmithVariables,
  fleetSettings,
  fleetSettingsPath,
} from '../../../model/store-settings/fleet-and-locksmith.js';
import { storeDropIn, storeDropInPath } from '../../../model/store-settings/store-unit.js';
import type { ArchiveFile } from '../archive/tar.js';

type NodeFilesOptions = {
  readonly plan: ClusterPlan;
  readonly node: NodePlan;
  /** The command that starts etcd, if the node does not run Corral's builtin store. */
  readonly command?: readonly string[];
  readonly preStartCommand?: string;
  /** The certificate of the cluster's CA (PEM). */
  readonly caCert: string;
  /** The public key that `corral ssh` logs in with, in authorized_keys format. */
  readonly publicKey: string;
};

const caBundlePath = '/etc/ssl/certs/ca-certificates.crt';

export function nodeFiles({
  plan,
  node,
  command = [],
  preStartCommand = '',
  caCert,
  publicKey,
}: NodeFilesOptions): readonly ArchiveFile[] {
  const environment = nodeVariables(plan, node);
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
    { path: '/etc/corral/ca.pem', text: caCert },
    { path: '/etc/corral/authorized_keys', text: `${publicKey.trim()}\n` },
    {
      path: '/etc/systemd/system.conf.d/50-corral.conf',
      text: systemdManagerConfig({ ...environment, ...redirectVariables(plan, node) }),
    },
    { path: '/etc/profile.d/corral.sh', text: shellProfile(environment) },
    ...unitTrackingFiles(node),
    { path: '/etc/systemd/system/docker.service.d/20-flannel.conf', text: dockerDropIn(node) },
    ...storeOverrides(node, command, preStartCommand),
    ...listOptionDropIns(node),
    ...composeFiles(node),
  ];
}

function composeFiles(node: NodePlan): readonly ArchiveFile[] {
  if (node.compose === undefined) return [];
  const sshDropIn = {
    path: '/etc/systemd/system/sshd.socket.d/20-compose.conf',
    text: `[Socket]\nListenStream=\nListenStream=${getComposeSshPort(node.published)}\n`,
  };
  return [...node.compose.files, sshDropIn];
}

/**
 * Returns the files that let status queries report on the cloud-config's units. systemd unloads a
 * finished oneshot unit unless another unit refers to it. To keep them loaded,
 * `corral-node.service` lists them in a dependency that has no effect.
 */
function unitTrackingFiles(node: NodePlan): readonly ArchiveFile[] {
  const userData = getUserData(node);
  const units = userData.kind === 'cloud-config' ? userData.config.units : [];
  const names = units.map(({ name }) => name).filter((name) => /^[\w:.@\\-]+$/.test(name));
  const isTemplate = (name: string): boolean => name.includes('@.');
  const patterns = names.map((name) => (isTemplate(name) ? name.replace('@.', '@*.') : name));
  const referencedUnits = names.filter((name) => !isTemplate(name)).join(' ');
  return [
    { path: '/etc/corral/units', text: patterns.map((name) => `${name}\n`).join('') },
    {
      path: '/etc/systemd/system/corral-node.service.d/50-units.conf',
      text: `[Unit]\nPropagatesReloadTo=${referencedUnits}\n`,
    },
  ];
}

/**
 * Returns a drop-in that makes docker.service depend on flanneld, if the cloud-config starts or
 * enables flanneld. Docker then uses flannel's subnet regardless of what starts it.
 */
function dockerDropIn(node: NodePlan): string {
  const userData = getUserData(node);
  const units = userData.kind === 'cloud-config' ? userData.config.units : [];
  const startsFlannel = units.some(
    ({ name, command, enable, mask }) =>
      name === 'flanneld.service' && !mask && (enable || /start$/.test(command)),
  );
  return `[Unit]\n${startsFlannel ? 'Wants=flanneld.service\n' : ''}`;
}

/**
 * Returns the unit files that coreos-cloudinit would write at the first boot. Installing them
 * before systemd starts saves a reload of all units.
 */
export function unitFiles(node: NodePlan): readonly ArchiveFile[] {
  const userData = getUserData(node);
  if (userData.kind !== 'cloud-config') return [];
  // Ignore failures here. The node reports them when it applies the cloud-config.
  const steps = planCloudConfig(userData.config, {}, { onFailure: () => undefined });
  return steps.flatMap((step): ArchiveFile[] => {
    if (step.kind !== 'file' || step.owner !== '') return [];
    const { path, bytes, mode } = step;
    return /^\/(etc|run)\/systemd\/system\//.test(path)
      ? [{ path, text: String(bytes), mode }]
      : [];
  });
}

/** Returns the environment variables of every unit and login shell on the node. */
function nodeVariables(plan: ClusterPlan, node: NodePlan): Readonly<Record<string, string>> {
  const [storeUrl] = nodeUrls(node).client;
  return {
    // The system CA bundle includes the cluster's CA. Node.js needs its own variable, because it
    // ignores the system bundle by default.
    SSL_CERT_FILE: caBundlePath,
    NODE_EXTRA_CA_CERTS: caBundlePath,
    ...(storeUrl === undefined
      ? {}
      : {
          ...withMarkerVariables({ ETCDCTL_ENDPOINTS: storeUrl }),
          FLANNELD_ETCD_ENDPOINTS: storeUrl,
        }),
    ...locksmithVariables(plan, node),
  };
}

/** See DefaultEnvironment= in systemd-system.conf(5). */
function systemdManagerConfig(environment: Readonly<Record<string, string>>): string {
  const assignments = Object.entries(environment).map(([name, value]) =>
    quoteUnitFileWord(`${name}=${value}`),
  );
  return `[Manager]\nDefaultEnvironment=${assignments.join(' ')}\n`;
}

function shellProfile(environment: Readonly<Record<string, string>>): string {
  const lines = Object.entries(environment).map(([name, value]) => {
    const line = `export ${name}='${value}'\n`;
    // Keep the endpoints if they are already set. `corral exec` and `corral shell` pass etcd's current URL,
    // which may differ from the planned URL.
    return name.endsWith('ETCDCTL_ENDPOINTS') ? `[ -n "\${${name}-}" ] || ${line}` : line;
  });
  return lines.join('');
}

function storeOverrides(
  node: NodePlan,
  command: readonly string[],
  preStartCommand: string,
): readonly ArchiveFile[] {
  const text = storeDropIn(node, command, preStartCommand);
  return text === '' ? [] : [{ path: storeDropInPath, text }];
}
