// Exports a cluster as cloud-config files. Each is the user's original file plus a unit that runs
// etcd in a container, because current Linux distributions no longer ship etcd2.
import { quoteUnitFileWord } from '@corral/kit';
import { Scalar, YAMLMap, YAMLSeq, isMap, isSeq, parseAllDocuments } from 'yaml';
import { copyKeysUsage, dataOmissions } from './key-import.js';
import type { ExportedCluster, ExportedNode, Omission, Writer } from './exported-cluster.js';
import { rewriteDiscovery, publicDiscoveryOmissions } from './discovery.js';
import { formatHeader } from './header.js';
import { copyCommand, machineDataDir, dataDirToMount, initialDataDir } from './initial-data.js';
import { requireMountablePath } from './mount-path.js';
import { apiSettings, clientUrl, membersOf, proxiesOf } from './store-settings.js';

const storeUnitName = 'etcd2.service';
const defaultDataDir = '/var/lib/etcd2';
const groupNameLengthMax = 100;

/** Nodes that have the same cloud-config and settings, and therefore share one exported file. */
type NodeGroup = {
  readonly file: string;
  readonly nodes: readonly [ExportedNode, ...ExportedNode[]];
};

/**
 * An exported file without its header comment. `discoveryUsage` holds the header lines that tell
 * the user how to set up discovery.
 */
type FileBody = {
  readonly text: string;
  readonly discoveryUsage: readonly string[];
  readonly omissions: readonly Omission[];
};

export const cloudConfigWriter: Writer = (cluster) => {
  const omissions: Omission[] = [...cluster.omissions, ...dataOmissions(cluster)];
  const files = groupByCloudConfig(cluster).map((group) => {
    const body = rewriteCloudConfig(cluster, group);
    omissions.push(...body.omissions, ...publicDiscoveryOmissions(body.text, group.file));
    return { group, body };
  });
  omissions.push(...mixedBootstrapOmissions(files));
  const [first, ...others] = files.map(({ group, body }) => ({
    name: group.file,
    text: insertHeader(
      body.text,
      formatHeader(
        cluster,
        'machines with coreos-cloudinit',
        usageLines(cluster, group, body),
        omissions,
      ),
    ),
  }));
  if (first === undefined) throw new Error(`"${cluster.name}" has no nodes`);
  return { files: [first, ...others], omissions };
};

function groupByCloudConfig(cluster: ExportedCluster): readonly NodeGroup[] {
  return [membersOf(cluster), proxiesOf(cluster)].flatMap((roleNodes) => {
    const groups = Map.groupBy(roleNodes, ({ cloudConfig, asked = {} }) =>
      JSON.stringify([cloudConfig, Object.entries(asked).sort()]),
    );
    return [...groups.values()].flatMap(([first, ...others]) => {
      if (first === undefined) return [];
      const nodes = [first, ...others] as const;
      const role = first.role === 'member' ? 'central' : 'worker';
      return { file: `${groups.size === 1 ? role : nameGroup(nodes)}.yaml`, nodes };
    });
  });
}

/**
 * Joins the nodes' names into a file name. A long list becomes a name such as `n1-and-40-more`, so that it
 * does not exceed the maximum length of a file name.
 */
function nameGroup(nodes: NodeGroup['nodes']): string {
  const name = nodes.map((node) => node.name).join('-');
  return name.length <= groupNameLengthMax ? name : `${nodes[0].name}-and-${nodes.length - 1}-more`;
}

/**
 * Reports a problem if some members' files use discovery and others do not. Corral's planner reconciles such
 * files when it boots a cluster, but real machines that boot from them would not find each other.
 */
function mixedBootstrapOmissions(
  files: readonly { readonly group: NodeGroup; readonly body: FileBody }[],
): readonly Omission[] {
  const memberFiles = files.filter(({ group }) => group.nodes[0].role === 'member');
  const staticFiles = memberFiles.filter(({ body }) => body.discoveryUsage.length === 0);
  if (staticFiles.length === 0 || staticFiles.length === memberFiles.length) return [];
  return [
    {
      what: `discovery in ${staticFiles.map(({ group }) => group.file).join(' ')}`,
      why: 'only the files of the other members use it',
      instead: 'give all members the same discovery URL, or the same initial-cluster',
    },
  ];
}

function usageLines(
  cluster: ExportedCluster,
  { file, nodes: [node, ...others] }: NodeGroup,
  { text, discoveryUsage }: FileBody,
): readonly string[] {
  const { store } = cluster;
  const isMember = node.role === 'member';
  const dataDir = isMember ? dataDirToMount(cluster) : undefined;
  const addressVariables = formatAddressVariables(text);
  return [
    `This file is for ${[node, ...others].map(({ name }) => name).join(' ')}. CHANGE marks the values to adapt to your machines.`,
    '',
    'Each machine needs coreos-cloudinit and Docker 20.10 or later. Flatcar Container Linux has both. On other systems,',
    'install Corral, which includes coreos-cloudinit. It only modifies a machine that has the directory /usr/share/coreos.',
    ...discoveryUsage,
    ...(store.kind === 'corral'
      ? [
          '',
          'Build the image and copy it to each machine:',
          'corral image build etcd2',
          `docker save ${store.image} | ssh MACHINE docker load`,
        ]
      : []),
    ...(dataDir === undefined
      ? []
      : [
          '',
          'The members start with exported data. Copy it to each machine:',
          copyCommand(cluster, dataDir),
        ]),
    '',
    'Then run this on each of these machines, at every boot:',
    `${addressVariables}coreos-cloudinit --from-file=${file}`,
    ...(addressVariables === ''
      ? []
      : ['ADDRESS is the address at which the other machines reach this one.']),
    ...(isMember ? copyKeysUsage(cluster, clientUrl(node, 'ADDRESS')) : []),
  ];
}

/**
 * Returns placeholder assignments, such as `COREOS_PRIVATE_IPV4=ADDRESS`, for the address variables
 * that `text` uses. With `--from-file`, coreos-cloudinit has no metadata source for addresses, so
 * it reads them from its environment.
 */
function formatAddressVariables(text: string): string {
  const usedVariables = new Set(text.match(/\$(public|private)_ipv[46]/g));
  return [...usedVariables]
    .map((variable) => `COREOS_${variable.slice(1).toUpperCase()}=ADDRESS `)
    .join('');
}

/**
 * Inserts `header` after the first line of `text`. "#cloud-config" must stay on the first line, because it
 * identifies the file type.
 */
function insertHeader(text: string, header: string): string {
  const [first = '', ...lines] = text.split('\n');
  return [first, header.trimEnd(), ...lines].join('\n');
}

function rewriteCloudConfig(
  cluster: ExportedCluster,
  { file, nodes: [node] }: NodeGroup,
): FileBody {
  const requestedSettings = Object.entries(node.asked ?? {});
  const leaveUnchanged = (reason: string): FileBody => ({
    text: node.cloudConfig,
    discoveryUsage: [],
    omissions: [
      { what: `the store in ${file}`, why: reason, instead: 'the file is unchanged' },
      ...(requestedSettings.length === 0
        ? []
        : [
            {
              what: `${requestedSettings.map(([name]) => name).join(' ')} in ${file}`,
              why: reason,
            },
          ]),
    ],
  });
  if (!/^#cloud-config\b/.test(node.cloudConfig)) return leaveUnchanged('it is not a cloud-config');
  // The failsafe schema preserves scalars as they were written, such as `0644`, `on` and `1.10`.
  const options = { schema: 'failsafe', uniqueKeys: false } as const;
  // Like coreos-cloudinit, use only the first YAML document.
  const [document] = parseAllDocuments(node.cloudConfig, options);
  const coreos = document?.get('coreos');
  if (document === undefined || !isMap(coreos)) return leaveUnchanged('it has no coreos section');
  if (document.errors.length > 0) return leaveUnchanged('its YAML has errors');
  const section = coreos.get('etcd2');
  if (!isMap(section)) return leaveUnchanged('it has no etcd2 section');
  const discoveryUsage = rewriteDiscovery(section, cluster, node);
  const omissions = undefinedUnitOmissions(coreos, file);
  if (node.role === 'proxy' && cluster.store.kind === 'etcd' && !cluster.store.servesV2) {
    omissions.push({
      what: `the proxy in ${file}`,
      why: 'an etcd without the v2 API cannot act as a proxy',
      instead: 'run "etcd gateway start" there instead',
    });
  }
  const unit = ensureStoreUnit(coreos);
  if (requestedSettings.length > 0) addDropIn(unit, requestedSettings);
  if (!setContentIfAbsent(unit, formatStoreUnit(cluster, node))) {
    omissions.push({
      what: `the image in ${file}`,
      why: `it defines its own ${storeUnitName}`,
      instead: 'that unit starts etcd',
    });
  }
  return { text: document.toString({ lineWidth: 0 }), discoveryUsage, omissions };
}

/**
 * Reports the units that the file lists without content. The export does not provide these units, so they
 * must already exist on the machine.
 */
function undefinedUnitOmissions(coreos: YAMLMap, file: string): Omission[] {
  const units = coreos.get('units');
  const names = (isSeq(units) ? units.items : []).flatMap((unit) => {
    if (!isMap(unit) || unit.has('content')) return [];
    const name = String(unit.get('name'));
    return name === storeUnitName || name.startsWith('docker.') ? [] : [name];
  });
  if (names.length === 0) return [];
  return [
    { what: `${names.join(' ')} in ${file}`, why: 'these units must already exist on the machine' },
  ];
}

function ensureStoreUnit(coreos: YAMLMap): YAMLMap {
  const units = ensureList(coreos, 'units');
  const existing = units.items.find((unit) => isMap(unit) && unit.get('name') === storeUnitName);
  if (isMap(existing)) return existing;
  const unit = new YAMLMap();
  unit.set('name', storeUnitName);
  units.items.unshift(unit);
  return unit;
}

/**
 * Sets the unit's content, and sets its command to `start`. Returns false, and changes nothing, if the unit
 * already has content.
 */
function setContentIfAbsent(unit: YAMLMap, content: string): boolean {
  if (unit.has('content')) return false;
  unit.set('command', 'start');
  unit.set('content', toBlockScalar(content));
  return true;
}

/**
 * Adds a systemd drop-in to `unit` that sets `settings` as environment variables. The drop-in comes last, as
 * on the cluster's nodes, so its settings override the `etcd2` section.
 */
function addDropIn(unit: YAMLMap, settings: readonly (readonly [string, string])[]): void {
  const lines = settings.map(
    ([name, value]) => `Environment=${quoteUnitFileWord(`${name}=${value}`)}\n`,
  );
  const dropIn = new YAMLMap<string>();
  dropIn.set('name', '99-corral.conf');
  dropIn.set('content', toBlockScalar(`[Service]\n${lines.join('')}`));
  ensureList(unit, unit.has('drop_ins') ? 'drop_ins' : 'drop-ins').items.push(dropIn);
}

function ensureList(map: YAMLMap, key: string): YAMLSeq {
  const existing = map.get(key);
  if (isSeq(existing)) return existing;
  const list = new YAMLSeq();
  map.set(key, list);
  return list;
}

function toBlockScalar(text: string): Scalar {
  const block = new Scalar(text);
  block.type = Scalar.BLOCK_LITERAL;
  return block;
}

/**
 * Returns the systemd unit that runs etcd in a container. coreos-cloudinit passes the `etcd2` section to the
 * unit as environment variables, which the unit forwards to the container by name.
 */
function formatStoreUnit(cluster: ExportedCluster, node: ExportedNode): string {
  const { name, store, token } = cluster;
  const hasData = node.role === 'member' && dataDirToMount(cluster) !== undefined;
  const tlsDirs = [node.clientTls, node.peerTls].flatMap((tls) =>
    [tls?.certificate, tls?.key, tls?.trustedCa].flatMap((path) =>
      // Mount the directory of each TLS file. If that is the root directory, which Docker cannot mount over,
      // mount only the file.
      path === undefined ? [] : [path.slice(0, path.lastIndexOf('/')) || path],
    ),
  );
  const dataDirs = node.dataFolders ?? [defaultDataDir];
  for (const path of [...dataDirs, ...tlsDirs])
    requireMountablePath(path, 'use a path without a colon in the cloud-config');
  const mounts = [
    ...dataDirs.map((path) => `${path}/${token}:${path}`),
    ...[...new Set(tlsDirs)].map((path) => `${path}:${path}:ro`),
    ...(hasData ? [`${machineDataDir(cluster)}:${initialDataDir}:ro`] : []),
  ];
  const variables = [
    'ETCD_NAME=%m',
    `ETCD_DATA_DIR=${defaultDataDir}`,
    ...Object.entries(apiSettings(cluster)).map(([name, value]) => `${name}=${value}`),
    ...(hasData ? [`ETCD_INITIAL_DATA=${initialDataDir}`] : []),
  ];
  const runArgs = [
    '--rm',
    '--name',
    'etcd2',
    '--network',
    'host',
    '--env-file',
    '/run/etcd2.variables',
    // Never pull Corral's image. Someone else may have published one with the same name on Docker Hub.
    ...(store.kind === 'corral' ? ['--pull', 'never'] : []),
    ...mounts.flatMap((mount) => ['--volume', quoteExecArg(mount)]),
    quoteExecArg(store.image),
  ];
  return `[Unit]
Description=etcd of the cluster ${name}
Requires=docker.service
After=docker.service

[Service]
Environment=${variables.join(' ')}
ExecStartPre=/bin/sh -c 'env | grep -o "^ETCD_[A-Z0-9_]*" >/run/etcd2.variables'
ExecStartPre=-/usr/bin/docker rm --force etcd2
# CHANGE the image if you use a different one.${store.kind === 'corral' ? ' For an image in your registry, remove "--pull never".' : ''}
ExecStart=/usr/bin/docker run ${runArgs.join(' ')}
ExecStop=/usr/bin/docker stop etcd2
Restart=always
RestartSec=10
`;
}

/**
 * Quotes an argument for a unit's command line. systemd expands `%` and `$` there. Unlike a shell, it also
 * interprets backslashes inside single quotes.
 */
function quoteExecArg(text: string): string {
  return /^[\w@+=:,./-]+$/.test(text) ? text : quoteUnitFileWord(text).replaceAll('$', '$$$$');
}
