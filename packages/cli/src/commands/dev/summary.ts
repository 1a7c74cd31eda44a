// Formats the results of `corral dev` as text.
import { formatSeconds } from '@corral/kit';
import type { CodeRolloutReport } from '@corral/cluster';
import { findComponent } from '@corral/cluster/dev';
import type { BuiltCode } from '@corral/cluster/dev';

export function describeBuild({ component, hash, text, modules }: BuiltCode): string {
  return `${hash} · ${component.replacement?.path ?? `${modules} modules`}, ${Math.round(text.length / 1024)} KiB`;
}

export function formatSummary(
  report: CodeRolloutReport,
  totalMs: number,
  built: BuiltCode,
  waitsForDebugger: boolean,
): string {
  const { component, nodes } = report;
  const changed = nodes.filter((node) => node.was !== node.now || node.ms > 0);
  const name = built.component.replacement?.name ?? component;
  const code = `${name} ${built.hash}`;
  if (nodes.length === 0)
    return `no node runs ${built.component.role === 'worker' ? 'proxy' : name}\n`;
  if (changed.length === 0) return `no change: ${code} is already on ${joinNodeNames(nodes)}\n`;
  const isClient = findComponent(component).renewal.by === 'nothing';
  const serviceVerb = waitsForDebugger ? 'is waiting for a debugger on' : 'is live on';
  const verb = isClient ? 'is installed on' : serviceVerb;
  return `${code} ${verb} ${joinNodeNames(changed)} · ${formatSeconds(totalMs)}, build ${formatSeconds(built.ms, 2)}\n`;
}

export function joinNodeNames(nodes: CodeRolloutReport['nodes']): string {
  return nodes.map(({ node }) => node).join(' ');
}
