// The files that install a script's nat rules at each boot of a node. Does no I/O.
import type { NodePlan } from '../../../model/plan/cluster-plan.js';
import type { ArchiveFile } from '../archive/tar.js';

type NatScript = {
  readonly unit: string;
  readonly description: string;
  readonly path: string;
  readonly text: string;
};

/** Returns the files that run an idempotent script before any unit of the cloud-config starts. */
export function natFiles({ unit, description, path, text }: NatScript): readonly ArchiveFile[] {
  const unitText = `[Unit]
Description=${description}
DefaultDependencies=no
Before=sysinit.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${path}
`;
  return [
    { path, text, mode: 0o755 },
    { path: `/etc/systemd/system/${unit}`, text: unitText },
    toDropIn(path, 'sysinit.target', `[Unit]\nWants=${unit}\n`),
    // Install the rules again after the user's saved iptables rules, which may replace the whole nat table.
    toDropIn(path, 'iptables-restore.service', `[Service]\nExecStartPost=${path}\n`),
  ];
}

/** Returns a drop-in for `unit` that is named after the script at `scriptPath`. */
export function toDropIn(scriptPath: string, unit: string, text: string): ArchiveFile {
  return { path: `/etc/systemd/system/${unit}.d/50-${scriptPath.split('/').at(-1)}.conf`, text };
}

/** Returns the files that redirect the node's control ports to etcd. See model/plan/control-ports.ts. */
export function controlPortFiles({ address, controlPorts }: NodePlan): readonly ArchiveFile[] {
  if (controlPorts === undefined) return [];
  const chain = 'CORRAL-CONTROL';
  const rules = Object.entries(controlPorts).map(
    ([port, controlPort]) =>
      `-A ${chain} -p tcp --dport ${controlPort} -j DNAT --to-destination ${address}:${port}\n`,
  );
  const jump = `PREROUTING -t nat -d ${address}/32 -j ${chain}`;
  return natFiles({
    unit: 'corral-control-ports.service',
    description: "Redirect Corral's own connections to etcd",
    path: '/etc/corral/control-ports',
    text: `#!/bin/sh
set -e
iptables-restore -w -n <<'END'
*nat
:${chain} - [0:0]
${rules.join('')}COMMIT
END
iptables -w -C ${jump} 2>/dev/null || iptables -w -I ${jump}
`,
  });
}
