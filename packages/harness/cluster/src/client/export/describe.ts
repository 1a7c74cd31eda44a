// Describes a cluster for the exporters. The description has the members' settings, without the
// addresses and the discovery settings that only apply on this host.
import { ClusterError } from '@corral/kit';
import type {
  ExportedCluster,
  ExportedNode,
  ExportedStore,
  Omission,
  TlsFiles,
} from '@corral/export';
import { imageReference } from '@corral/images';
import { describeFault } from '@corral/check';
import type { FaultRecord } from '@corral/check';
import type { ClusterPlan, NodePlan, StoreKind } from '../../model/plan/cluster-plan.js';
import { nodeUrls } from '../../model/store-settings/store-urls.js';
import { storeVariables } from '../../model/store-settings/store-settings.js';
import type { Variables } from '../../model/store-settings/store-settings.js';
import { servesV3 } from '../../model/store-settings/v3-setting.js';
import {
  selectRequestedSettings,
  listNonEtcdConfig,
  groupByNodes,
  selectPortableSettings,
  listOmittedSettings,
} from './omissions.js';
import { listOmittedOptions } from './omitted-options.js';
import { addNodesCommand } from '../../model/status/missing-nodes.js';
import { findHostEtcd } from '../../model/plan/replacements.js';

export type ExportOptions = {
  /** The etcd implementation that the new cluster runs. Defaults to the one that this cluster runs. */
  readonly store?: StoreKind | undefined;
};

/** 3.5 is the last release line that still serves the v2 API. quay.io has an image of this version. */
const defaultEtcdVersion = '3.5.33';

/**
 * Describes the cluster, with the role and the settings that each node was created with. Throws ClusterError
 * E_CONFIG if none of the nodes was created as a member.
 */
export function describeForExport(
  plan: ClusterPlan,
  { store: kind = plan.etcd === undefined ? 'corral' : 'etcd' }: ExportOptions = {},
): ExportedCluster {
  if (!plan.nodes.some(({ role }) => role === 'central')) {
    throw new ClusterError(
      'E_CONFIG',
      `the members of "${plan.name}" run on promoted workers, whose cloud-configs describe no member`,
      { remedies: [addNodesCommand('central', 1, plan.name)] },
    );
  }
  const etcdNodes = plan.nodes.filter((node) => storeVariables(node) !== undefined);
  const otherNodes = plan.nodes.filter((node) => !etcdNodes.includes(node));
  const omittedSettings = listOmittedSettings(etcdNodes, kind);
  const store = describeStore(plan, kind);
  return {
    name: plan.name,
    store,
    token: plan.token,
    nodes: etcdNodes.map((node) => describeNode(node, kind)),
    machineParts: [
      ...listNonEtcdConfig(plan.nodes),
      ...describeOmittedPorts(etcdNodes),
      ...omittedSettings.nodeSpecific,
    ],
    omissions: [
      ...describeMissingImage(store),
      ...otherNodes.map(({ name }) => ({
        what: name,
        why: 'its cloud-config does not start etcd',
      })),
      ...omittedSettings.others,
      ...describeManualChanges(plan.nodes),
      ...listOmittedOptions(plan),
    ],
  };
}

export function withFaults(
  cluster: ExportedCluster,
  faults: readonly FaultRecord[],
): ExportedCluster {
  const faultOmissions = faults.map((fault) => ({
    what: `the fault "${describeFault(fault.spec)}"`,
    why: 'faults can only be injected in Corral',
  }));
  return { ...cluster, omissions: [...cluster.omissions, ...faultOmissions] };
}

function describeStore(plan: ClusterPlan, kind: StoreKind): ExportedStore {
  if (kind === 'corral') {
    const image = imageReference('etcd2');
    return { kind, image, servesV2: true, servesV3: servesV3(plan) };
  }
  const version = findHostEtcd(plan)?.version ?? defaultEtcdVersion;
  const [major = 3, minor = 0] = version.split('.').map(Number);
  const servesV2 = major === 3 && minor < 6;
  const image = `quay.io/coreos/etcd:v${version}`;
  const lacksDiscovery = major > 3 || (major === 3 && minor >= 7);
  return { kind, image, servesV2, servesV3: true, ...(lacksDiscovery && { lacksDiscovery }) };
}

function describeMissingImage({ kind, image }: ExportedStore): readonly Omission[] {
  if (kind === 'etcd') return [];
  const instead = 'build it with "corral image build etcd2"';
  return [{ what: `the image ${image}`, why: 'it is not published in any registry', instead }];
}

function describeManualChanges(nodes: readonly NodePlan[]): readonly Omission[] {
  return nodes
    .filter((node) => node.observedRole !== undefined || node.observedSettings !== undefined)
    .map(({ name }) => ({
      what: `the changed role or settings of etcd on ${name}`,
      why: 'they were made on the node, and are not in its cloud-config',
    }));
}

function describeNode(node: NodePlan, kind: StoreKind): ExportedNode {
  const variables = storeVariables(node) ?? new Map<string, string>();
  const urls = nodeUrls(node);
  const [client, peer] = [summarizeUrls(urls.client), summarizeUrls(urls.peer)];
  return {
    name: node.name,
    role: node.role === 'central' ? 'member' : 'proxy',
    clientPorts: client.ports,
    peerPorts: node.role === 'central' ? peer.ports : [],
    settings: selectPortableSettings(variables, kind),
    asked: selectRequestedSettings(node, kind),
    ...findDataDirs(variables),
    ...(client.isSecure ? { clientTls: findTlsFiles(variables, 'ETCD_') } : {}),
    ...(peer.isSecure ? { peerTls: findTlsFiles(variables, 'ETCD_PEER_') } : {}),
    cloudConfig: node.cloudConfig.text,
  };
}

function findDataDirs(variables: Variables): Pick<ExportedNode, 'dataFolders'> {
  const [dataDir, walDir] = [variables.get('ETCD_DATA_DIR'), variables.get('ETCD_WAL_DIR')];
  if (dataDir === undefined) return {};
  return { dataFolders: walDir === undefined ? [dataDir] : [dataDir, walDir] };
}

function describeOmittedPorts(nodes: readonly NodePlan[]): readonly Omission[] {
  const omittedPorts = groupByNodes(nodes, (node) => {
    const { client, peer } = nodeUrls(node);
    return [client, peer].flatMap((urls) => {
      const [exportedPort] = summarizeUrls(urls).ports;
      return urls.map(parsePort).filter((port) => port !== exportedPort);
    });
  });
  return omittedPorts.map(([, description]) => ({
    what: `port ${description}`,
    why: 'an exported container has only one client port and one peer port',
  }));
}

const parsePort = (url: string): number => Number(new URL(url).port);

/**
 * Returns the ports of `urls`, and whether they use TLS. If some URLs use TLS, the plaintext ones are assumed
 * to be for local use, and their ports are skipped.
 */
function summarizeUrls(urls: readonly string[]): {
  readonly isSecure: boolean;
  readonly ports: readonly number[];
} {
  const secure = urls.filter((url) => url.startsWith('https:'));
  const ports = (secure.length > 0 ? secure : urls).map(parsePort);
  return { isSecure: secure.length > 0, ports: [...new Set(ports)] };
}

function findTlsFiles(variables: Variables, prefix: string): TlsFiles {
  const file = (name: string): string | undefined => variables.get(`${prefix}${name}`);
  const legacyCaFile = file('CA_FILE');
  const paths = {
    certificate: file('CERT_FILE'),
    key: file('KEY_FILE'),
    trustedCa: file('TRUSTED_CA_FILE') ?? legacyCaFile,
  };
  const definedPaths = Object.entries(paths).filter(([, path]) => path !== undefined);
  const requiresClientCert = /^(1|t|T|true|TRUE|True)$/.test(file('CLIENT_CERT_AUTH') ?? '');
  return {
    ...Object.fromEntries(definedPaths),
    checksClients: requiresClientCert || legacyCaFile !== undefined,
  };
}
