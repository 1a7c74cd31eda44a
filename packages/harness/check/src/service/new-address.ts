// Recognizes a failure that only the fault `ip-change` caused, which many users have never met in development.
import type { Round } from '../engine/schedule.js';
import type { Note } from '../report/facts.js';
import { defaultServiceFaults } from './fault-kinds.js';

export type ComposeContainers = Readonly<
  Record<string, { readonly service: string; readonly networks?: readonly string[] } | undefined>
>;

/** `rounds` ended with a failure. The application is compared with its baseline before the first `ip-change`. */
export function blameNewAddress(
  rounds: readonly Round[],
  containers: ComposeContainers,
): readonly Note[] {
  const first = rounds.findIndex(({ faults }) => faults.some(({ kind }) => kind === 'ip-change'));
  const lastFaults = rounds.slice(first).flatMap(({ faults }) => faults);
  if (first < 0 || lastFaults.some(({ kind }) => kind !== 'ip-change')) return [];
  const hit = (lastFaults.at(-1)?.nodes ?? []).flatMap((node) => containers[node] ?? []);
  const services = [...new Set(hit.map(({ service }) => service))].join(' ');
  // Each placeholder takes the address of one replica.
  const placeholders = hit.map(
    ({ networks }) => `docker run -d --rm --network ${networks?.[0] ?? 'NETWORK'} busybox sleep 60`,
  );
  const commands = [
    `docker compose stop ${services}`,
    ...placeholders,
    `docker compose start ${services}`,
  ];
  const kinds = rounds.flatMap(({ faults }) => faults.map(({ kind }) => kind));
  const otherFaults = defaultServiceFaults.filter((kind: string) => kind !== 'ip-change');
  const injected = otherFaults.filter((kind) => kinds.includes(kind));
  return [
    {
      kind: 'new-address',
      command: commands.join(' && '),
      otherFaults: injected.length > 0 ? injected : otherFaults,
    },
  ];
}
