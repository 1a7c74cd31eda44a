// Warns about units that connect to etcd on the loopback address. On process nodes, that address
// belongs to the host and not to the node. The connection is refused there, because such units do not start
// beside a server on the host (see host-etcd-units.ts). Does no I/O.
import { parseUserData } from '@corral/cloudinit';
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { capabilitiesOf } from '../runtime/capabilities.js';
import { setsEndpoint } from '../store-settings/endpoint-settings.js';

const loopbackPattern = /\b(127\.0\.0\.1|localhost):(2379|4001)\b/;
/**
 * etcd's own URL settings need no warning, because Corral replaces the loopback address in them
 * with the node's address.
 */
const mappedSettingPattern = /[-_]urls\b|initial[-_]cluster/i;
/** Limits the warnings, because finding each one's line number scans the entire file. */
const warningsMax = 100;

export function loopbackWarnings(
  plan: ClusterPlan,
  { cloudConfig: { file, text } }: NodePlan,
): readonly string[] {
  if (capabilitiesOf(plan).hasOwnNetwork) return [];
  const data = parseUserData(text);
  if (data.kind !== 'cloud-config') return [];
  const lines = text.split('\n');
  const matches = data.config.units.flatMap(({ line: unitLine, content, dropIns }) =>
    [content, ...dropIns.map((dropIn) => dropIn.content)]
      .flatMap((unitText) => unitText.split('\n'))
      .filter((line) => !/^\s*[#;]/.test(line) && !mappedSettingPattern.test(line))
      // In `redirect` mode, the endpoints of Corral's programs need no warning, because those programs treat
      // the loopback address as the node's address.
      .filter((line) => plan.outsideEtcd !== 'redirect' || !setsEndpoint(line))
      .flatMap((line) => {
        const [address, , port = ''] = loopbackPattern.exec(line) ?? [];
        // A port from `--port` does lead to the cluster.
        if (address === undefined || plan.ports?.includes(Number(port)) === true) return [];
        return [{ unitLine, line: line.trim(), address, port }];
      }),
  );
  const warnings = matches.slice(0, warningsMax).map(({ unitLine, line, address, port }) => {
    const lineNumber =
      lines.findIndex((candidate, i) => i >= unitLine - 1 && candidate.includes(line)) + 1;
    return (
      `${file}:${lineNumber === 0 ? unitLine : lineNumber} ${address} refers to the host, not to the node's store: ` +
      `use $private_ipv4:${port}, or --runtime docker`
    );
  });
  const omittedCount = matches.length - warningsMax;
  if (omittedCount <= 0) return warnings;
  return [
    ...warnings,
    `${file}: ${omittedCount} more lines use the loopback address for the store`,
  ];
}
