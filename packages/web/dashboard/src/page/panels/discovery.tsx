// The discovery panel. It lists the members that have registered with the cluster's discovery
// token, in order, and the free slots.
import type { ClusterStatus } from '@corral/cluster';
import type { Discovery } from '../../server/api-types.js';
import { EmptyState, ErrorMessage, Loading } from '../common/components.js';
import { clusterState } from '../common/state.js';
import { Property } from './property.js';
import { usePolling } from './use-polling.js';

export function DiscoveryPanel() {
  const { value: discovery, error } = usePolling<Discovery | null>('api/v1/discovery');
  if (discovery === undefined) return <Loading error={error} />;
  if (discovery === null) {
    return (
      <EmptyState>
        This cluster has no discovery token: its members are listed statically in their
        configuration.
      </EmptyState>
    );
  }
  const { url, token, size, seats: registrations } = discovery;
  const missing = findUnregisteredNodes(discovery, clusterState.value?.status.nodes ?? []);
  const registeredCount = Math.min(size, registrations.length);
  return (
    <section class="panel">
      <h2>
        {registeredCount === size
          ? `All ${size} members have registered`
          : `${registeredCount} of ${size} members have registered`}
      </h2>
      {missing.length > 0 && (
        <p class="notice">
          {missing.join(', ')} {missing.length === 1 ? 'is' : 'are'} missing. A new cluster starts
          once all expected members have registered.
        </p>
      )}
      <ErrorMessage error={error} />
      <dl class="facts">
        <Property name="Token">{token}</Property>
        <Property name="URL">{url}</Property>
      </dl>
      <div class="card scroller" role="region" aria-label="Registered members" tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th scope="col">Slot</th>
              <th scope="col">Member</th>
              <th scope="col">Peer URL</th>
            </tr>
          </thead>
          <tbody>
            {listSlots(discovery).map(({ number, name = 'free', url: address = '', isSurplus }) => (
              <tr key={number}>
                <td>{number}</td>
                <td>{name}</td>
                <td>
                  {address}
                  {isSurplus && ' (registered after the cluster was full, so it runs as a proxy)'}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

type Slot = {
  readonly number: number;
  /** Undefined for a free slot. */
  readonly name: string | undefined;
  readonly url: string | undefined;
  /** Whether the member registered after all slots were taken, and so became a proxy. */
  readonly isSurplus: boolean;
};

export function listSlots({
  size,
  seats: registrations,
}: Pick<Discovery, 'size' | 'seats'>): readonly Slot[] {
  return Array.from({ length: Math.max(size, registrations.length) }, (_, index) => {
    const { name, url } = registrations[index] ?? {};
    return { number: index + 1, name, url, isSurplus: index >= size };
  });
}

/** Considers only central nodes. Empty once all slots are taken. */
export function findUnregisteredNodes(
  { size, seats: registrations }: Pick<Discovery, 'size' | 'seats'>,
  nodes: readonly Pick<ClusterStatus['nodes'][number], 'name' | 'role'>[],
): readonly string[] {
  if (registrations.length >= size) return [];
  const registered = new Set(registrations.map(({ name }) => name));
  return nodes
    .filter(({ name, role }) => role === 'central' && !registered.has(name))
    .map(({ name }) => name);
}
