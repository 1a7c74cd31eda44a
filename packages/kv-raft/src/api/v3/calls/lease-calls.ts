// The Lease service.
import { leaseGrantRequest } from '@corral/v3-protocol';
import type {
  LeaseGrantRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
} from '@corral/v3-protocol';
import type { Prng } from '@corral/kit';
import { checkLeaseGrant } from '@corral/mvcc';
import type { HeaderResponse, LeaseGrantResponse } from '@corral/mvcc';
import type { StreamClient, StreamCall, UnaryCalls } from './calls.js';
import { commandType } from '../machine/commands.js';
import type { LeaseManager } from './lease-manager.js';
import { throwIfRejected } from './errors.js';
import { requireNoCorruption, requireSpace, leaseBytes } from './quota.js';
import type { V3Member } from './v3-member.js';

type LeaseOptions = {
  readonly prng: Prng;
  /** The minimum TTL in seconds. Shorter TTLs are raised to it, so that a lease survives an election. */
  readonly ttlMin: number;
  /** Resolves once this member's lease state is as recent as the leader's. Default: the read barrier. */
  readonly readBarrier?: () => Promise<void>;
};

export function leaseCalls(
  member: V3Member,
  { prng, ttlMin, readBarrier = () => member.readBarrier() }: LeaseOptions,
) {
  const { access, store, leaseTimes } = member.machine;
  const { authenticator } = member;
  return {
    leaseGrant(request, _bytes, caller) {
      requireSpace(member, leaseBytes);
      throwIfRejected(checkLeaseGrant(request));
      authenticator.requireUser(caller);
      const id = request.id === 0n ? randomLeaseId(prng) : request.id;
      const grantRequest: LeaseGrantRequest = { id, ttl: Math.max(request.ttl, ttlMin) };
      const bytes = leaseGrantRequest.encode(grantRequest);
      return member.write<LeaseGrantResponse>(commandType.leaseGrant, bytes, caller);
    },
    leaseRevoke(_request, bytes, caller) {
      requireNoCorruption(member);
      authenticator.requireUser(caller);
      return member.write<HeaderResponse>(commandType.leaseRevoke, bytes, caller);
    },
    async leaseTimeToLive({ id, keys }, _bytes, caller) {
      await readBarrier();
      authenticator.requireUser(caller);
      if (keys)
        throwIfRejected(access.refusalOfLease(authenticator.authenticate(caller), 'read', id));
      const header = member.header(store.revision);
      const lease = store.lease(id);
      if (lease === undefined) return { header, id, ttl: -1 };
      const ttl = Math.floor(leaseTimes.left(id) / 1000);
      const attachedKeys = keys ? [...lease.keys] : [];
      return { header, id, ttl, grantedTtl: lease.grantedTtl, keys: attachedKeys };
    },
    leaseLeases(_request, _bytes, caller) {
      authenticator.requireUser(caller);
      const requester = authenticator.authenticate(caller);
      for (const { id } of store.leases())
        throwIfRejected(access.refusalOfLease(requester, 'read', id));
      const leases = store.leases().map(({ id }) => ({ id, remainingMs: leaseTimes.left(id) }));
      leases.sort((a, b) => a.remainingMs - b.remainingMs);
      return { header: member.header(store.revision), leases };
    },
  } satisfies UnaryCalls;
}

/** Creates the LeaseKeepAlive stream handler, which sends one response per request, in order. */
export function keepAliveCall(
  member: V3Member,
  leaseManager: LeaseManager,
): StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
  const { access, store } = member.machine;
  const { authenticator } = member;
  return (client: StreamClient<LeaseKeepAliveResponse>, caller) => {
    const authenticate = authenticator.streamAuthenticator(caller);
    const unregister = leaseManager.register(client);
    let pendingCount = 0;
    let isHalfClosed = false;
    const endIfDone = (): void => {
      if (!isHalfClosed || pendingCount > 0) return;
      unregister();
      client.end();
    };
    return {
      receive({ id }) {
        throwIfRejected(access.refusalOfLease(authenticate(), 'write', id));
        pendingCount += 1;
        // As in etcd, read the revision before renewing. Otherwise a successful response could
        // report a revision at which the lease was already revoked.
        const header = member.header(store.revision);
        leaseManager.renew(id).then(
          (ttl) => {
            pendingCount -= 1;
            client.send({ header, id, ttl });
            endIfDone();
          },
          (error: unknown) => client.fail(error),
        );
      },
      onHalfClose() {
        isHalfClosed = true;
        endIfDone();
      },
      onClose: unregister,
    };
  };
}

/** Returns a random positive ID, as etcd does. */
function randomLeaseId(prng: Prng): bigint {
  return (BigInt(prng.below(2 ** 31)) << 32n) | BigInt(prng.below(2 ** 32 - 1) + 1);
}
