// Acquires or keeps a node's subnet. Each call compares the leases with what the node needs and
// changes only what differs, so the same code handles a lease that is new, old, expired, deleted or
// taken.
import type { Clock, Logger, Prng } from '@corral/kit';
import { FlannelError } from './errors.js';
import { leaseSeconds } from './lease-registry.js';
import type { LeaseRegistry } from './lease-registry.js';
import { leaseText } from './lease.js';
import type { Holder, Lease } from './lease.js';
import { isOffered } from './network-config.js';
import type { NetworkConfig } from './network-config.js';
import { formatSubnet, overlap, sizeOf } from './subnet.js';
import type { Subnet } from './subnet.js';

export type ClaimOptions = {
  readonly registry: LeaseRegistry;
  readonly config: NetworkConfig;
  readonly holder: Holder;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly signal?: AbortSignal;
};

export type Claimed = {
  readonly subnet: Subnet;
  /** The leases as they were read before the claim. */
  readonly leases: readonly Lease[];
  /** The store index of that read. */
  readonly index: number;
};

const attemptsMax = 10;
/** How long a node with the same address has to prove that it is alive. */
const answerMs = 5_000;

/**
 * Claims a subnet. `preferred` is the node's current or previous subnet, which it gets again if
 * that is free. Throws a `FlannelError` (E_OUT_OF_SUBNETS, E_LOST_RACES or E_ADDRESS_IN_USE), or
 * the store's error.
 */
export async function claimSubnet(options: ClaimOptions, preferred?: Subnet): Promise<Claimed> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const { leases, index } = await options.registry.read();
    const subnet = await tryToClaim(options, leases, preferred);
    if (subnet !== undefined) return { subnet, leases, index };
  }
  throw new FlannelError('E_LOST_RACES', 'Max retries reached trying to acquire a subnet');
}

/** Resolves to undefined if the leases must be read again. */
async function tryToClaim(
  options: ClaimOptions,
  leases: readonly Lease[],
  preferred: Subnet | undefined,
): Promise<Subnet | undefined> {
  const { registry, config, holder, logger } = options;
  const atAddress = leases.filter((lease) => lease.holder?.publicIp === holder.publicIp);
  const mine = atAddress.filter((lease) => !isOfOther(lease, holder));
  const own = ownOf(config, mine, preferred);
  const rival = atAddress.find((lease) => {
    return isOfOther(lease, holder) && (own?.createdIndex ?? Infinity) > lease.createdIndex;
  });
  if (rival !== undefined) {
    await takeOver(options, rival, own);
    return undefined;
  }
  const stray = mine.find((lease) => lease !== own && lease.ttlSeconds !== undefined);
  if (stray !== undefined) {
    const { subnet } = stray;
    logger.info('releasing a lease that this node cannot use', { subnet: formatSubnet(subnet) });
    await registry.remove(stray);
    return undefined;
  }
  if (own === undefined) return createLease(options, leases, preferred);
  const text = leaseText(holder);
  const isDue = own.ttlSeconds !== undefined && own.ttlSeconds < leaseSeconds / 2;
  if (own.text === text && !isDue) return own.subnet;
  return (await registry.replace(own, text))?.subnet;
}

/** If either side has no node ID, the address alone identifies the owner of a lease. */
function isOfOther({ holder: theirs }: Lease, ours: Holder): boolean {
  return theirs?.nodeId !== undefined && ours.nodeId !== undefined && theirs.nodeId !== ours.nodeId;
}

function ownOf(
  config: NetworkConfig,
  mine: readonly Lease[],
  preferred: Subnet | undefined,
): Lease | undefined {
  const fitting = mine.filter(({ subnet }) => isOffered(config, subnet));
  const held = fitting.find(({ subnet }) => subnet.first === preferred?.first);
  return held ?? fitting.find((lease) => lease.ttlSeconds === undefined) ?? fitting[0];
}

async function createLease(
  { registry, config, holder, prng }: ClaimOptions,
  leases: readonly Lease[],
  preferred: Subnet | undefined,
): Promise<Subnet | undefined> {
  const taken = leases.map(({ subnet }) => subnet);
  const isFree = (subnet: Subnet): boolean => !taken.some((other) => overlap(other, subnet));
  const free = freeSubnets(config, taken);
  const again = preferred !== undefined && isOffered(config, preferred) && isFree(preferred);
  const subnet = again ? preferred : free[prng.below(free.length)];
  if (subnet === undefined) throw new FlannelError('E_OUT_OF_SUBNETS', 'out of subnets');
  return (await registry.create(subnet, leaseText(holder))) ? subnet : undefined;
}

/**
 * Handles another node's lease that has our address. That node is either dead or alive and
 * misconfigured. To find out, modify its lease and wait, because a live node restores its own
 * value. Takes over the lease if it does not, and throws `FlannelError` E_ADDRESS_IN_USE if it
 * does.
 */
async function takeOver(
  { registry, holder, clock, logger, signal }: ClaimOptions,
  rival: Lease,
  own: Lease | undefined,
): Promise<void> {
  const { nodeId } = rival.holder ?? {};
  const subnet = formatSubnet(rival.subnet);
  logger.info('checking whether the node with the same address is alive', { nodeId, subnet });
  const question = JSON.stringify({ ...JSON.parse(rival.text), AskedBy: holder.nodeId });
  const asked = await registry.replace(rival, question, rival.ttlSeconds);
  if (asked === undefined) return;
  await clock.sleep(answerMs, { signal });
  if ((await registry.replace(asked, leaseText(holder))) !== undefined) return;
  if (own?.ttlSeconds !== undefined) await registry.remove(own);
  const who = `node ${nodeId}, which has the subnet ${subnet}`;
  throw new FlannelError(
    'E_ADDRESS_IN_USE',
    `the public address ${holder.publicIp} is already used by ${who}. Give each node a unique address`,
  );
}

/** A node picks randomly among this many free subnets, so nodes that start together rarely collide. */
const choicesMax = 100;

/** Returns the first free subnets, which overlap none of `taken`. The taken subnets may have any prefix length. */
export function freeSubnets(config: NetworkConfig, taken: readonly Subnet[]): readonly Subnet[] {
  const { subnetLength: length, subnetMin, subnetMax } = config;
  const size = sizeOf(length);
  const free: Subnet[] = [];
  let next = subnetMin;
  const offerUpTo = (end: number): void => {
    for (; next + size <= end && next <= subnetMax && free.length < choicesMax; next += size) {
      free.push({ first: next, length });
    }
  };
  for (const subnet of [...taken].sort((a, b) => a.first - b.first)) {
    offerUpTo(subnet.first);
    const end = subnet.first + sizeOf(subnet.length);
    if (end > next) next = subnetMin + Math.ceil((end - subnetMin) / size) * size;
  }
  offerUpTo(subnetMax + size);
  return free;
}
