// Warns about units that connect to etcd on the loopback address. On process nodes, that address
// belongs to the host and not to the node. Pure.
import { parseUserData } from '@corral/cloudinit';
import type { NodePlan } from '../plan/cluster-plan.js';

const storeAddress = /\b(127\.0\.0\.1|localhost):(2379|4001)\b/;
/**
 * Matches the settings of Corral's own servers, in which the loopback address is replaced with the
 * node's address.
 */
const isMapped = /[-_]urls\b|initial[-_]cluster/i;
/** Limits the warnings, because finding each one's line number scans the entire file. */
const warningsMax = 100;

/** Returns a warning for each line of the node's units that connects to etcd on the loopback address. */
export function loopbackWarnings({ cloudConfig: { file, text } }: NodePlan): readonly string[] {
  const data = parseUserData(text);
  if (data.kind !== 'cloud-config') return [];
  const lines = text.split('\n');
  const found = data.config.units.flatMap(({ line: begin, content, dropIns }) =>
    [content, ...dropIns.map((dropIn) => dropIn.content)]
      .flatMap((one) => one.split('\n'))
      .filter((line) => !/^\s*[#;]/.test(line) && !isMapped.test(line))
      .flatMap((line) => {
        const [address] = storeAddress.exec(line) ?? [];
        return address === undefined ? [] : [{ begin, line: line.trim(), address }];
      }),
  );
  const warnings = found.slice(0, warningsMax).map(({ begin, line, address }) => {
    const at = lines.findIndex((one, i) => i >= begin - 1 && one.includes(line)) + 1;
    const port = address.split(':')[1] ?? '';
    return (
      `${file}:${at === 0 ? begin : at} ${address} refers to the host, not to the node's store: ` +
      `use $private_ipv4:${port}, or --runtime docker`
    );
  });
  const more = found.length - warningsMax;
  if (more <= 0) return warnings;
  return [...warnings, `${file}: ${more} more lines use the loopback address for the store`];
}
