// Chooses the number and the subnet of a new container cluster, so that its network hides no
// address that the host or the nodes need. Does no I/O.
import { contains, formatSubnet, overlap, subnetSize } from '@corral/flannel/subnet';
import type { Subnet } from '@corral/flannel/subnet';
import { ClusterError } from '@corral/kit';
import { clusterNetwork } from '../../model/plan/addresses.js';
import type { ClusterPlan, ClusterSpec, PlanWarning } from '../../model/plan/cluster-plan.js';
import { optionError } from '../../model/plan/option-error.js';
import {
  clusterPrefixLength,
  isPrivate,
  isWithin,
  parseSubnetOption,
  parseSubnets,
} from '../../model/plan/subnet-option.js';
import type { HostNetwork } from '../host/host-networks.js';
import type { EngineNetwork } from './engine/network.js';

type SubnetInputs = {
  /** The cluster numbers, in order of preference. */
  readonly numbers: readonly number[];
  readonly engineNetworks: readonly EngineNetwork[];
  readonly hostNetworks: readonly HostNetwork[];
  /**
   * The plans of the other clusters. Their subnets stay reserved even if their networks are gone, as after
   * `docker network prune`.
   */
  readonly otherPlans: readonly Pick<ClusterPlan, 'name' | 'runtime' | 'number' | 'subnet'>[];
  /** The subnets that Docker refused in this boot. It does not list a network while it creates or removes it. */
  readonly refusedSubnets?: readonly string[];
};

type ChosenSubnet = {
  readonly number: number;
  readonly subnet: string;
  readonly warnings: readonly PlanWarning[];
};

type SubnetRequest = Pick<ClusterSpec, 'subnet' | 'isSubnetConfined' | 'cloudConfigs'>;
type Candidate = { readonly number: number; readonly range: Subnet };
type UsedRange = { readonly range: Subnet; readonly description: string };

/**
 * The address ranges to try if the default range is taken. The first two rarely conflict: Docker uses them
 * only after many other ranges, both on the host and inside the nodes, and home routers rarely use them.
 */
const fallbackRanges = parseSubnets([
  '172.29.0.0/16',
  '192.168.192.0/18',
  '172.16.0.0/12',
  '192.168.0.0/16',
]);

/**
 * Chooses the cluster's number and subnet. Throws ClusterError E_CONFIG if the requested range is unusable,
 * or E_FAILED if nothing is free.
 */
export function chooseSubnet(spec: SubnetRequest, inputs: SubnetInputs): ChosenSubnet {
  const otherNetworks = inputs.engineNetworks.filter(({ isReplaced }) => !isReplaced);
  const usedNumbers = new Set(otherNetworks.map(({ clusterNumber }) => clusterNumber));
  const numbers = inputs.numbers.filter((number) => !usedNumbers.has(number));
  const hostNetworks = inputs.hostNetworks.filter(
    (network) => !inputs.engineNetworks.some((other) => isBridgeOf(network, other)),
  );
  if (spec.subnet !== undefined && spec.isSubnetConfined === true)
    checkConfinedRange(spec.subnet, hostNetworks);
  const usedRanges = [
    ...otherNetworks.flatMap(({ name, ranges }) =>
      ranges.map((range) => ({
        range,
        description: `the Docker network ${name} (${formatSubnet(range)})`,
      })),
    ),
    ...listReservedRanges(inputs),
    ...parseSubnets(inputs.refusedSubnets ?? []).map((range) => ({
      range,
      description: `a range that Docker has refused (${formatSubnet(range)})`,
    })),
    ...listFlannelRanges(spec),
  ];
  const findBlocker = ({ range }: Candidate): string | undefined => {
    const local = hostNetworks.find(
      ({ address }) => address !== undefined && contains(range, address),
    );
    return local
      ? describeNetwork(local)
      : usedRanges.find((used) => overlap(used.range, range))?.description;
  };
  const candidates = listCandidates(spec, numbers);
  const best = selectLeastOverlap(
    candidates.filter((candidate) => findBlocker(candidate) === undefined),
    hostNetworks,
  );
  if (best === undefined)
    throw noSubnetError(
      spec,
      candidates.flatMap((candidate) => findBlocker(candidate) ?? []),
    );
  const subnet = formatSubnet(best.range);
  if (best.hidden === undefined && isPrivate(best.range))
    return { number: best.number, subnet, warnings: [] };
  if (spec.subnet === undefined && best.hidden !== undefined)
    throw new ClusterError(
      'E_FAILED',
      `no private range is free for the cluster: the host's networks cover them all, such as ${describeNetwork(best.hidden)}`,
      {
        remedies: [
          `use --subnet ${subnet} if you need no machine in that range, or name another range`,
        ],
      },
    );
  const problem = best.hidden
    ? `overlaps ${describeNetwork(best.hidden)}`
    : 'is not a private range';
  const text =
    `the cluster's subnet ${subnet} ${problem}: other machines with these addresses may be ` +
    'unreachable until the cluster is removed. To choose another range, use --subnet';
  return { number: best.number, subnet, warnings: [{ text }] };
}

function isBridgeOf({ device, range }: HostNetwork, { bridge, ranges }: EngineNetwork): boolean {
  // Podman and OrbStack do not report the names of their bridges, so match their usual device names.
  const isBridge = device === bridge || /^((cni-)?podman|bridge)\d+$/.test(device);
  return isBridge && ranges.some((outer) => isWithin(range, outer));
}

/**
 * Throws if the range `text` overlaps a network of the host. This applies to a range from a file that Corral
 * found by itself. The user may not have read that file, so it must not divert the host's traffic to nodes.
 */
function checkConfinedRange(text: string, hostNetworks: readonly HostNetwork[]): void {
  const range = parseSubnetOption(text);
  const hidden = hostNetworks.find((network) => overlap(network.range, range));
  if (hidden === undefined) return;
  const reason = `overlaps ${describeNetwork(hidden)}, which a file that Corral found by itself must not do`;
  throw optionError('subnet', text, reason, [
    'remove the key, so that Corral chooses a free range',
    'use --subnet to override the file',
  ]);
}

function listReservedRanges({ otherPlans }: SubnetInputs): readonly UsedRange[] {
  return otherPlans
    .filter(({ runtime }) => runtime === 'docker')
    .flatMap((plan) =>
      parseSubnets([clusterNetwork(plan).subnet]).map((range) => ({
        range,
        description: `the cluster "${plan.name}" (${formatSubnet(range)})`,
      })),
    );
}

/**
 * Finds the flannel networks that the cloud-configs write to etcd. The cluster's subnet must avoid these
 * ranges, because the nodes route them to their own containers.
 */
function listFlannelRanges({ cloudConfigs }: SubnetRequest): readonly UsedRange[] {
  return Object.values(cloudConfigs).flatMap((config) =>
    parseSubnets(config?.text.match(/(?<="Network\\?"\s*:\s*\\?")[\d./]+/g) ?? []).map((range) => ({
      range,
      description: `flannel's network in ${config?.file} (${formatSubnet(range)})`,
    })),
  );
}

function listCandidates(
  { subnet }: SubnetRequest,
  numbers: readonly number[],
): readonly Candidate[] {
  const [preferred] = numbers;
  if (preferred === undefined) return [];
  if (subnet !== undefined) return splitRange(parseSubnetOption(subnet), preferred);
  return [
    ...numbers.flatMap((number) =>
      parseSubnets([clusterNetwork({ number }).subnet]).map((range) => ({ number, range })),
    ),
    ...fallbackRanges.flatMap((range) => splitRange(range, preferred)),
  ];
}

/**
 * Splits a range into subnets of a cluster's size. Their order depends on the cluster's number, so that
 * concurrent boots prefer different subnets.
 */
function splitRange({ first, length }: Subnet, number: number): readonly Candidate[] {
  const size = subnetSize(clusterPrefixLength);
  const count = subnetSize(length) / size;
  return Array.from({ length: count }, (_, i) => ({
    number,
    range: { first: first + ((number + i) % count) * size, length: clusterPrefixLength },
  }));
}

/**
 * Returns the first candidate that overlaps no network of the host. If every candidate overlaps one, returns
 * a candidate in the widest host network, whose addresses are the least likely to be in use. `hidden` is then
 * that network.
 */
function selectLeastOverlap(
  candidates: readonly Candidate[],
  hostNetworks: readonly HostNetwork[],
): (Candidate & { readonly hidden?: HostNetwork }) | undefined {
  const narrowestFirst = hostNetworks.toSorted((a, b) => b.range.length - a.range.length);
  let best: (Candidate & { readonly hidden: HostNetwork }) | undefined;
  for (const candidate of candidates) {
    const hidden = narrowestFirst.find(({ range }) => overlap(range, candidate.range));
    if (hidden === undefined) return candidate;
    if (best === undefined || hidden.range.length < best.hidden.range.length)
      best = { ...candidate, hidden };
  }
  return best;
}

/**
 * Builds the error for a cluster without a free subnet. `blockers` describes the networks that the candidate
 * subnets overlap. It is empty if there was no candidate, because every cluster number is taken.
 */
function noSubnetError({ subnet }: SubnetRequest, blockers: readonly string[]): ClusterError {
  const examples = [...new Set(blockers)].slice(0, 3).join(' and ');
  if (subnet !== undefined && blockers.length > 0)
    return optionError('subnet', subnet, `has no free /23, because it overlaps ${examples}`, [
      'use another or a wider range, or omit the subnet so that Corral chooses one',
    ]);
  const message =
    blockers.length === 0
      ? 'all 249 networks for clusters are in use'
      : `no private range is free for the cluster: its ranges overlap ${examples}`;
  return new ClusterError('E_FAILED', message, {
    remedies: [
      blockers.length === 0 ? 'corral gc' : 'use --subnet to name a free range',
      'docker network ls',
    ],
  });
}

function describeNetwork({ range, device, address }: HostNetwork): string {
  return address === undefined
    ? `the route to ${formatSubnet(range)} through ${device}`
    : `the network of the interface ${device} (${formatSubnet(range)})`;
}
