// Acquires or renews a node's subnet lease. Each call reads all leases and writes only what the
// node still needs. The same code therefore handles a first start, a restart, and a lease that
// expired, was deleted or went to another node.
import type { Clock, Logger, Prng } from '@corral/kit';
import { FlannelError } from './errors.js';
import { leaseTtlSeconds } from './lease-registry.js';
import type { LeaseRegistry } from './lease-registry.js';
import { formatLeaseValue } from './lease.js';
import type { LeaseHolder, Lease } from './lease.js';
import { isAllocatable } from './network-config.js';
import type { NetworkConfig } from './network-config.js';
import { formatSubnet, overlap, subnetSize } from './subnet.js';
import type { Subnet } from './subnet.js';

export type AcquireSubnetOptions = {
  readonly registry: LeaseRegistry;
  readonly config: NetworkConfig;
  readonly holder: LeaseHolder;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly signal?: AbortSignal;
};

export type AcquireSubnetResult = {
  readonly subnet: Subnet;
  /** The leases as they were read before the subnet was acquired. */
  readonly leases: readonly Lease[];
  /** The store index of that read. */
  readonly index: number;
};

const attemptsMax = 10;
/** How long a node with the same address has to prove that it is alive. */
const livenessTimeoutMs = 5_000;

/**
 * `preferred` is the node's current or previous subnet, which it gets again if that is free. Throws
 * a `FlannelError` (E_OUT_OF_SUBNETS, E_LOST_RACES or E_ADDRESS_IN_USE), or the store's error.
 */
export async function acquireSubnet(
  options: AcquireSubnetOptions,
  preferred?: Subnet,
): Promise<AcquireSubnetResult> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const { leases, index } = await options.registry.read();
    const subnet = await tryAcquireSubnet(options, leases, preferred);
    if (subnet !== undefined) return { subnet, leases, index };
  }
  throw new FlannelError('E_LOST_RACES', 'Max retries reached trying to acquire a subnet');
}

/** Resolves to undefined if the leases have changed and must be read again. */
async function tryAcquireSubnet(
  options: AcquireSubnetOptions,
  leases: readonly Lease[],
  preferred: Subnet | undefined,
): Promise<Subnet | undefined> {
  const { registry, config, holder, logger } = options;
  const sameAddressLeases = leases.filter((lease) => lease.holder?.publicIp === holder.publicIp);
  const localLeases = sameAddressLeases.filter((lease) => !belongsToOtherNode(lease, holder));
  const current = selectLease(config, localLeases, preferred);
  const conflictingLease = sameAddressLeases.find((lease) => {
    return (
      belongsToOtherNode(lease, holder) && (current?.createdIndex ?? Infinity) > lease.createdIndex
    );
  });
  if (conflictingLease !== undefined) {
    await resolveAddressConflict(options, conflictingLease, current);
    return undefined;
  }
  const unusable = localLeases.find((lease) => lease !== current && lease.ttlSeconds !== undefined);
  if (unusable !== undefined) {
    const { subnet } = unusable;
    logger.info('releasing a lease that this node cannot use', { subnet: formatSubnet(subnet) });
    await registry.remove(unusable);
    return undefined;
  }
  if (current === undefined) return createLease(options, leases, preferred);
  const text = formatLeaseValue(holder);
  const needsRenewal = current.ttlSeconds !== undefined && current.ttlSeconds < leaseTtlSeconds / 2;
  if (current.text === text && !needsRenewal) return current.subnet;
  return (await registry.replace(current, text))?.subnet;
}

/**
 * Whether a lease with our public address belongs to a different node. That can only be detected if
 * both nodes have an ID. Otherwise the lease counts as ours.
 */
function belongsToOtherNode({ holder: leaseHolder }: Lease, self: LeaseHolder): boolean {
  return (
    leaseHolder?.nodeId !== undefined &&
    self.nodeId !== undefined &&
    leaseHolder.nodeId !== self.nodeId
  );
}

function selectLease(
  config: NetworkConfig,
  localLeases: readonly Lease[],
  preferred: Subnet | undefined,
): Lease | undefined {
  const usable = localLeases.filter(({ subnet }) => isAllocatable(config, subnet));
  const preferredLease = usable.find(({ subnet }) => subnet.first === preferred?.first);
  return preferredLease ?? usable.find((lease) => lease.ttlSeconds === undefined) ?? usable[0];
}

async function createLease(
  { registry, config, holder, prng }: AcquireSubnetOptions,
  leases: readonly Lease[],
  preferred: Subnet | undefined,
): Promise<Subnet | undefined> {
  const taken = leases.map(({ subnet }) => subnet);
  const isFree = (subnet: Subnet): boolean => !taken.some((other) => overlap(other, subnet));
  const free = findFreeSubnets(config, taken);
  const canReusePreferred =
    preferred !== undefined && isAllocatable(config, preferred) && isFree(preferred);
  const subnet = canReusePreferred ? preferred : free[prng.below(free.length)];
  if (subnet === undefined) throw new FlannelError('E_OUT_OF_SUBNETS', 'out of subnets');
  return (await registry.create(subnet, formatLeaseValue(holder))) ? subnet : undefined;
}

/**
 * Handles a lease that another node holds under our public address. That node is either dead, or
 * alive and misconfigured. To find out which, this modifies the lease and waits, because a live
 * node would restore the value.
 * If the lease changes during the wait, throws `FlannelError` E_ADDRESS_IN_USE. Otherwise takes
 * over the lease.
 */
async function resolveAddressConflict(
  { registry, holder, clock, logger, signal }: AcquireSubnetOptions,
  conflictingLease: Lease,
  current: Lease | undefined,
): Promise<void> {
  const { nodeId } = conflictingLease.holder ?? {};
  const subnet = formatSubnet(conflictingLease.subnet);
  logger.info('checking whether the node with the same address is alive', { nodeId, subnet });
  const challengeText = JSON.stringify({
    ...JSON.parse(conflictingLease.text),
    AskedBy: holder.nodeId,
  });
  const challenged = await registry.replace(
    conflictingLease,
    challengeText,
    conflictingLease.ttlSeconds,
  );
  if (challenged === undefined) return;
  await clock.sleep(livenessTimeoutMs, { signal });
  if ((await registry.replace(challenged, formatLeaseValue(holder))) !== undefined) return;
  if (current?.ttlSeconds !== undefined) await registry.remove(current);
  const otherNodeDescription = `node ${nodeId}, which has the subnet ${subnet}`;
  throw new FlannelError(
    'E_ADDRESS_IN_USE',
    `the public address ${holder.publicIp} is already used by ${otherNodeDescription}. Give each node a unique address`,
  );
}

/** A node picks randomly among this many free subnets, so nodes that start together rarely collide. */
const candidatesMax = 100;

/**
 * Returns the lowest subnets, up to `candidatesMax`, that overlap none of `taken`. The subnets in
 * `taken` may have any prefix length.
 */
export function findFreeSubnets(
  config: NetworkConfig,
  taken: readonly Subnet[],
): readonly Subnet[] {
  const { subnetLength: length, subnetMin, subnetMax } = config;
  const size = subnetSize(length);
  const free: Subnet[] = [];
  let next = subnetMin;
  const collectUpTo = (end: number): void => {
    for (; next + size <= end && next <= subnetMax && free.length < candidatesMax; next += size) {
      free.push({ first: next, length });
    }
  };
  for (const subnet of [...taken].sort((a, b) => a.first - b.first)) {
    collectUpTo(subnet.first);
    const end = subnet.first + subnetSize(subnet.length);
    if (end > next) next = subnetMin + Math.ceil((end - subnetMin) / size) * size;
  }
  collectUpTo(subnetMax + size);
  return free;
}
