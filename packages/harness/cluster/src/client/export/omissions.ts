// Decides which parts of the cloud-configs are exported with the store, and which are omitted. The
// exporters generate names, addresses, file paths and discovery settings themselves. Does no I/O.
import type { CloudConfig } from '@corral/cloudinit';
import type { Omission } from '@corral/export';
import { checkSetting, resolveSettingName } from '@corral/kv-raft/settings';
import { getUserData } from '../../model/plan/cloud-config.js';
import type { NodePlan, StoreKind } from '../../model/plan/cluster-plan.js';
import { defaultsVariable } from '../../model/store-settings/defaults-setting.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { storeVariables } from '../../model/store-settings/store-settings.js';
import type { Variables } from '../../model/store-settings/store-settings.js';

type ConfigPart = {
  readonly listNames: (config: CloudConfig) => readonly string[];
  readonly why: string;
  readonly instead?: string;
};

const storeUnits = [storeUnit, 'etcd.service'];
const fleetUnits = ['fleet.service', 'fleet.socket'];
const flannelUnit = 'flanneld.service';

const configParts: readonly ConfigPart[] = [
  {
    listNames: ({ fleet, units }) =>
      fleet.length > 0 || units.some(({ name }) => fleetUnits.includes(name)) ? ['fleet'] : [],
    why: 'the orchestrator schedules services itself',
    instead: 'define a service for each fleet unit',
  },
  {
    listNames: ({ flannel, units }) =>
      flannel.length > 0 || units.some(({ name }) => name === flannelUnit) ? ['flannel'] : [],
    why: 'the orchestrator provides its own networking',
  },
  {
    listNames: ({ locksmith, update }) =>
      locksmith.length > 0 || update.size > 0 ? ['updates and locksmith'] : [],
    why: 'this file does not manage the operating system of the machines',
  },
  {
    listNames: ({ units }) =>
      units
        .map(({ name }) => name)
        .filter(
          (name) =>
            ![...storeUnits, ...fleetUnits, flannelUnit, 'locksmithd.service'].includes(name),
        ),
    why: 'systemd units do not run in the etcd container',
    instead: 'define a service for it, or set it up on the machines',
  },
  {
    listNames: ({ writeFiles }) => writeFiles.map(({ path }) => path),
    why: 'files from the cloud-config are not copied into the etcd container',
    instead: 'set them up on the machines',
  },
  {
    listNames: ({ users, sshAuthorizedKeys }) =>
      users.length > 0 || sshAuthorizedKeys.length > 0 ? ['users and SSH keys'] : [],
    why: 'the etcd container does not support logins',
  },
];

/**
 * Lists what the cloud-configs set up besides etcd, such as fleet, units and files. An export that contains
 * only etcd omits these parts.
 */
export function listNonEtcdConfig(nodes: readonly NodePlan[]): readonly Omission[] {
  return configParts.flatMap(({ listNames, ...reason }) => {
    const groups = groupByNodes(nodes, (node) => {
      const data = getUserData(node);
      return data.kind === 'cloud-config' ? listNames(data.config) : [];
    });
    return groups.map(([, description]) => ({ what: description, ...reason }));
  });
}

/**
 * Pairs each distinct item with a text that names the nodes that have it, such as
 * `['fleet', 'fleet on n1 n2']`. Items are in order of first occurrence.
 */
export function groupByNodes<Item>(
  nodes: readonly NodePlan[],
  getItems: (node: NodePlan) => Iterable<Item>,
): readonly (readonly [item: Item, description: string])[] {
  const nodeNamesByItem = new Map<Item, string[]>();
  for (const node of nodes) {
    for (const item of new Set(getItems(node)))
      nodeNamesByItem.getOrInsert(item, []).push(node.name);
  }
  return [...nodeNamesByItem].map(([item, names]) => [
    item,
    `${String(item)} on ${names.join(' ')}`,
  ]);
}

/**
 * Settings that are not copied, because the exporters generate new values or get them from
 * `ExportedStore` and `TlsFiles`.
 */
const regeneratedSettings =
  /^ETCD_(NAME|DATA_DIR|WAL_DIR|DISCOVERY\w*|PROXY|INITIAL_(?!ELECTION)\w+|ADVERTISE_CLIENT_URLS|LISTEN_(PEER|CLIENT)_URLS|(PEER_)?((TRUSTED_)?CA_FILE|CERT_FILE|KEY_FILE|CLIENT_CERT_AUTH)|ENABLE_V[23]|LOGGER|FORCE_NEW_CLUSTER)$/;
const corralOnlySettings =
  /^ETCD_(DEBUG|LOG_PACKAGE_LEVELS|PROXY_\w+|QUORUM_READ|DISK_RESERVE|WATCH_HISTORY|STRICT_REQUESTS|FAILOVER|DEFAULTS|REMOVED_EXIT_CODE|LIMIT_\w+)$/;
/** Settings whose values refer to files or addresses of the node. */
const nodeSpecificSettings = /^ETCD_(LISTEN_\w+_URLS|\w+_FILE|AUTH_TOKEN|LOG_OUTPUTS?)$/;

export function selectPortableSettings(
  variables: Variables,
  kind: StoreKind,
): Readonly<Record<string, string>> {
  const portable = [...variables].filter(
    ([name]) => !regeneratedSettings.test(name) && isPortable(name, kind),
  );
  const isReadOnly = variables.get('ETCD_PROXY') === 'readonly' && kind === 'corral';
  return { ...(isReadOnly ? { ETCD_PROXY: 'readonly' } : {}), ...Object.fromEntries(portable) };
}

/**
 * Returns the exportable settings that the user requested with options such as `--set`. They are stored in
 * the node's `environment`, and are not in its cloud-config.
 */
export function selectRequestedSettings(
  { environment }: NodePlan,
  kind: StoreKind,
): Readonly<Record<string, string>> {
  const isExported = (name: string): boolean =>
    !regeneratedSettings.test(name) && (nodeSpecificSettings.test(name) || isPortable(name, kind));
  return Object.fromEntries(Object.entries(environment).filter(([name]) => isExported(name)));
}

type OmittedSettings = {
  /**
   * The settings that refer to a node's files or addresses. They are kept only if the whole cloud-config is
   * exported.
   */
  readonly nodeSpecific: readonly Omission[];
  readonly others: readonly Omission[];
};

export function listOmittedSettings(nodes: readonly NodePlan[], kind: StoreKind): OmittedSettings {
  const omittedByName = groupByNodes(nodes, (node) =>
    [...(storeVariables(node)?.keys() ?? [])].filter(
      // ETCD_DEFAULTS is not reported, because a real etcd always uses the defaults of its own version.
      (name) =>
        !regeneratedSettings.test(name) && !isPortable(name, kind) && name !== defaultsVariable,
    ),
  );
  const toOmissions = (isNodeSpecific: boolean): readonly Omission[] =>
    omittedByName
      .filter(([name]) => nodeSpecificSettings.test(name) === isNodeSpecific)
      .map(([name, description]) => ({ what: description, why: explainOmission(name, kind) }));
  return { nodeSpecific: toOmissions(true), others: toOmissions(false) };
}

function isPortable(name: string, kind: StoreKind): boolean {
  if (!name.startsWith('ETCD_') || nodeSpecificSettings.test(name)) return false;
  if (kind === 'etcd') return !corralOnlySettings.test(name);
  return checkSetting(resolveSettingName(name), '', kind).kind === 'counts';
}

function explainOmission(name: string, kind: StoreKind): string {
  if (!name.startsWith('ETCD_')) return 'it is not an etcd setting';
  if (nodeSpecificSettings.test(name)) return 'its value refers to files or addresses of the node';
  return kind === 'etcd' ? 'etcd 3 does not support it' : "Corral's etcd does not support it";
}
