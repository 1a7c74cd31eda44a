// Units that look for their node's store on the loopback address: on plain processes that is the
// machine's. Pure.
import { parseUserData } from '@corral/cloudinit';
import type { NodePlan } from '../plan/cluster-plan.js';

const storeAddress = /\b(127\.0\.0\.1|localhost):(2379|4001)\b/;
/** Our own servers are given the node's address in place of it. */
const isMapped = /[-_]urls\b|initial[-_]cluster/i;
/** Finding the line of a warning scans the whole file. */
const warningsMax = 100;

/** One warning for each such line of a cloud-config. */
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
