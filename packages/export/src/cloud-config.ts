// Exports a cluster as cloud-config files. Each is the user's original file plus a unit that runs
// the store in a container, because current machines no longer ship etcd2.
import { quoteUnitFileWord, shellQuote } from '@corral/kit';
import { Scalar, YAMLMap, YAMLSeq, isMap, isSeq, parseAllDocuments } from 'yaml';
import { copyKeysUsage, omitData } from './etcd-keys.js';
import type { ExportedCluster, ExportedNode, Omission, Writer } from './exported-cluster.js';
import { findMembersAnew, publicServiceIn } from './finding-members.js';
import { heading } from './heading.js';
import { copyCommand, dataOnMachine, dataToMount, initialDataFolder } from './initial-data.js';
import { apiSettings, clientUrl, membersOf, proxiesOf } from './store-settings.js';

const storeUnit = 'etcd2.service';
const dataFolder = '/var/lib/etcd2';

/** Nodes that have the same cloud-config, and therefore share one exported file. */
type Group = { readonly file: string; readonly nodes: readonly [ExportedNode, ...ExportedNode[]] };

/**
 * An exported file without its header. `discoveryUsage` holds the instructions for how the machines
 * find each other.
 */
type Body = {
  readonly text: string;
  readonly finding: readonly string[];
  readonly missing: readonly Omission[];
};

export const cloudConfig: Writer = (cluster) => {
  const omissions: Omission[] = [...cluster.omissions, ...omitData(cluster)];
  const files = groupsOf(cluster).map((group) => {
    const body = textFor(cluster, group);
    omissions.push(...body.missing, ...publicServiceIn(body.text, group.file));
    return { group, body };
  });
  const [first, ...others] = files.map(({ group, body }) => ({
    name: group.file,
    text: withHeading(
      body.text,
      heading(cluster, 'machines with coreos-cloudinit', usage(cluster, group, body), omissions),
    ),
  }));
  if (first === undefined) throw new Error(`"${cluster.name}" has no nodes`);
  return { files: [first, ...others], omissions };
};

function groupsOf(cluster: ExportedCluster): readonly Group[] {
  return [membersOf(cluster), proxiesOf(cluster)].flatMap((alike) => {
    const byText = new Map<string, [ExportedNode, ...ExportedNode[]]>();
    for (const node of alike) {
      const same = byText.get(node.cloudConfig);
      if (same === undefined) byText.set(node.cloudConfig, [node]);
      else same.push(node);
    }
    return [...byText.values()].map((nodes) => {
      const role = nodes[0].role === 'member' ? 'central' : 'worker';
      const name = byText.size === 1 ? role : nodes.map((node) => node.name).join('-');
      return { file: `${name}.yaml`, nodes };
    });
  });
}

function usage(
  cluster: ExportedCluster,
  { file, nodes: [node, ...others] }: Group,
  { text, finding }: Body,
): readonly string[] {
  const { store } = cluster;
  const isMember = node.role === 'member';
  const data = isMember ? dataToMount(cluster) : undefined;
  const addresses = addressesIn(text);
  return [
    `This file is for ${[node, ...others].map(({ name }) => name).join(' ')}. CHANGE marks the values to adapt to your machines.`,
    '',
    'Each machine needs coreos-cloudinit and Docker 20.10 or later. Flatcar Container Linux has both. On other systems,',
    'install Corral, which includes coreos-cloudinit. It only modifies a machine that has the directory /usr/share/coreos.',
    ...finding,
    ...(store.kind === 'corral'
      ? [
          '',
          'Build the image and copy it to each machine:',
          'corral image build etcd2',
          `docker save ${store.image} | ssh MACHINE docker load`,
        ]
      : []),
    ...(data === undefined
      ? []
      : [
          '',
          'The members start with exported data. Copy it to each machine:',
          copyCommand(cluster, data),
        ]),
    '',
    'Then run this on each of these machines, at every boot:',
    `${addresses}coreos-cloudinit --from-file=${file}`,
    ...(addresses === ''
      ? []
      : ['ADDRESS is the address at which the other machines reach this one.']),
    ...(isMember ? copyKeysUsage(cluster, clientUrl(node, 'ADDRESS')) : []),
  ];
}

/**
 * Returns placeholder assignments for the address variables that `text` uses. coreos-cloudinit
 * cannot detect addresses itself, and reads them from its environment.
 */
function addressesIn(text: string): string {
  const used = new Set(text.match(/\$(public|private)_ipv[46]/g));
  return [...used].map((one) => `COREOS_${one.slice(1).toUpperCase()}=ADDRESS `).join('');
}

/** Inserts `header` after the first line, which must stay first because it identifies the file type. */
function withHeading(text: string, head: string): string {
  const [first = '', ...lines] = text.split('\n');
  return [first, head.trimEnd(), ...lines].join('\n');
}

function textFor(cluster: ExportedCluster, { file, nodes: [node] }: Group): Body {
  const asked = Object.entries(node.asked ?? {});
  const asIs = (why: string): Body => ({
    text: node.cloudConfig,
    finding: [],
    missing: [
      { what: `the store in ${file}`, why, instead: 'the file is unchanged' },
      ...(asked.length === 0
        ? []
        : [{ what: `${asked.map(([name]) => name).join(' ')} in ${file}`, why }]),
    ],
  });
  if (!/^#cloud-config\b/.test(node.cloudConfig)) return asIs('it is not a cloud-config');
  // The failsafe schema preserves scalars as they were written, such as `0644`, `on` and `1.10`.
  const options = { schema: 'failsafe', uniqueKeys: false } as const;
  // Like coreos-cloudinit, use only the first YAML document.
  const [document] = parseAllDocuments(node.cloudConfig, options);
  const coreos = document?.get('coreos');
  if (document === undefined || !isMap(coreos)) return asIs('it has no coreos section');
  if (document.errors.length > 0) return asIs('its YAML has errors');
  const section = coreos.get('etcd2');
  if (!isMap(section)) return asIs('it has no etcd2 section');
  const finding = findMembersAnew(section, cluster, node);
  const missing = missingUnits(coreos, file);
  if (node.role === 'proxy' && cluster.store.kind === 'etcd' && !cluster.store.servesV2) {
    missing.push({
      what: `the proxy in ${file}`,
      why: 'an etcd without the v2 API cannot act as a proxy',
      instead: 'run "etcd gateway start" there instead',
    });
  }
  const unit = storeUnitIn(coreos);
  if (asked.length > 0) addDropIn(unit, asked);
  if (!addContent(unit, unitOf(cluster, node))) {
    missing.push({
      what: `the image in ${file}`,
      why: `it defines its own ${storeUnit}`,
      instead: 'that unit starts etcd',
    });
  }
  return { text: document.toString({ lineWidth: 0 }), finding, missing };
}

/**
 * Returns an omission for units that the file lists without content, and that must therefore exist
 * on the machine.
 */
function missingUnits(coreos: YAMLMap, file: string): Omission[] {
  const units = coreos.get('units');
  const names = (isSeq(units) ? units.items : []).flatMap((unit) => {
    if (!isMap(unit) || unit.has('content')) return [];
    const name = String(unit.get('name'));
    return name === storeUnit || name.startsWith('docker.') ? [] : [name];
  });
  if (names.length === 0) return [];
  return [
    { what: `${names.join(' ')} in ${file}`, why: 'these units must already exist on the machine' },
  ];
}

function storeUnitIn(coreos: YAMLMap): YAMLMap {
  const units = listIn(coreos, 'units');
  const known = units.items.find((unit) => isMap(unit) && unit.get('name') === storeUnit);
  if (isMap(known)) return known;
  const unit = new YAMLMap();
  unit.set('name', storeUnit);
  units.items.unshift(unit);
  return unit;
}

/** Sets the unit's content and starts it. Returns false if the unit already has content. */
function addContent(unit: YAMLMap, content: string): boolean {
  if (unit.has('content')) return false;
  unit.set('command', 'start');
  unit.set('content', blockOf(content));
  return true;
}

/**
 * Appends a drop-in with `settings`. As on the cluster's nodes it comes last, so it overrides the
 * `etcd2` section.
 */
function addDropIn(unit: YAMLMap, settings: readonly (readonly [string, string])[]): void {
  const lines = settings.map(
    ([name, value]) => `Environment=${quoteUnitFileWord(`${name}=${value}`)}\n`,
  );
  const dropIn = new YAMLMap<string>();
  dropIn.set('name', '99-corral.conf');
  dropIn.set('content', blockOf(`[Service]\n${lines.join('')}`));
  listIn(unit, unit.has('drop_ins') ? 'drop_ins' : 'drop-ins').items.push(dropIn);
}

function listIn(map: YAMLMap, key: string): YAMLSeq {
  const found = map.get(key);
  if (isSeq(found)) return found;
  const list = new YAMLSeq();
  map.set(key, list);
  return list;
}

function blockOf(text: string): Scalar {
  const block = new Scalar(text);
  block.type = Scalar.BLOCK_LITERAL;
  return block;
}

/**
 * Returns the unit that runs the store in a container. coreos-cloudinit passes the `etcd2` section
 * to the unit as environment variables, which the unit forwards to the container by name.
 */
function unitOf(cluster: ExportedCluster, node: ExportedNode): string {
  const { name, store, token } = cluster;
  const hasData = node.role === 'member' && dataToMount(cluster) !== undefined;
  const folders = [node.clientTls, node.peerTls].flatMap((tls) =>
    [tls?.certificate, tls?.key, tls?.trustedCa].flatMap((path) =>
      path === undefined ? [] : [path.slice(0, path.lastIndexOf('/'))],
    ),
  );
  const mounts = [
    ...(node.dataFolders ?? [dataFolder]).map((one) => `${one}/${token}:${one}`),
    ...[...new Set(folders)].map((one) => `${one}:${one}:ro`),
    ...(hasData ? [`${dataOnMachine(cluster)}:${initialDataFolder}:ro`] : []),
  ];
  const own = [
    'ETCD_NAME=%m',
    `ETCD_DATA_DIR=${dataFolder}`,
    ...Object.entries(apiSettings(cluster)).map(([name, value]) => `${name}=${value}`),
    ...(hasData ? [`ETCD_INITIAL_DATA=${initialDataFolder}`] : []),
  ];
  const words = [
    '--rm',
    '--name',
    'etcd2',
    '--network',
    'host',
    '--env-file',
    '/run/etcd2.variables',
    // Never pull Corral's image. Someone else may have published one with the same name on Docker Hub.
    ...(store.kind === 'corral' ? ['--pull', 'never'] : []),
    ...mounts.flatMap((mount) => ['--volume', unitWord(mount)]),
    unitWord(store.image),
  ];
  return `[Unit]
Description=etcd of the cluster ${name}
Requires=docker.service
After=docker.service

[Service]
Environment=${own.join(' ')}
ExecStartPre=/bin/sh -c 'env | grep -o "^ETCD_[A-Z0-9_]*" >/run/etcd2.variables'
ExecStartPre=-/usr/bin/docker rm --force etcd2
# CHANGE the image if you use a different one.${store.kind === 'corral' ? ' For an image in your registry, remove "--pull never".' : ''}
ExecStart=/usr/bin/docker run ${words.join(' ')}
ExecStop=/usr/bin/docker stop etcd2
Restart=always
RestartSec=10
`;
}

/** Quotes an argument for a unit's command line, in which systemd expands `%` and `$`. */
function unitWord(text: string): string {
  return shellQuote(text).replaceAll('%', '%%').replaceAll('$', '$$$$');
}
