// Computes the difference between two reads of the leases. Does no I/O.
import { leaseName } from './lease.js';
import type { Lease } from './lease.js';

export type LeaseChanges = {
  /** Leases that are new or whose value changed. Each replaces any earlier lease for its subnet. */
  readonly added: readonly Lease[];
  readonly removed: readonly Lease[];
};

export function diffLeases(before: readonly Lease[], after: readonly Lease[]): LeaseChanges {
  const oldByName = indexByName(before);
  const newByName = indexByName(after);
  return {
    added: after.filter((lease) => oldByName.get(leaseName(lease.subnet))?.text !== lease.text),
    removed: before.filter((lease) => !newByName.has(leaseName(lease.subnet))),
  };
}

function indexByName(leases: readonly Lease[]): ReadonlyMap<string, Lease> {
  return new Map(leases.map((lease) => [leaseName(lease.subnet), lease]));
}
