// Writes the cloud-config of a node that runs a container. It has none of the user's values, so it is safe to print.
// Does no I/O.
import { composeScriptPath, composeSetupUnit } from '../../model/plan/compose-plan.js';
import { restartDelayScript, restartDelaySettings } from '../../model/plan/compose-restart.js';
import type { Service } from './config.js';
import { getStopSeconds } from './container.js';

const dockerDependency = ['Requires=docker.service', 'After=docker.service'];
/** Without a bridge, the node has one address, so a service cannot advertise the wrong one. */
const dockerSettings = { bridge: 'none', iptables: false };

export function renderCloudConfig(
  service: Service,
  node: string,
  unit: string,
  usesSshPort: boolean,
): string {
  const { policy, attemptsMax } = getRestartPolicy(service);
  const serviceUnit = [
    '[Unit]',
    ...dockerDependency,
    // Only `compose start` creates this file, so that nothing else can break the order of the first start.
    'ConditionPathExists=/var/lib/corral-compose/started',
    ...(attemptsMax > 0
      ? ['StartLimitIntervalSec=infinity', `StartLimitBurst=${attemptsMax + 1}`]
      : ['StartLimitIntervalSec=0']),
    '[Service]',
    'ExecStartPre=/usr/bin/rm -f /var/lib/corral-compose/completed',
    `ExecStart=/usr/bin/docker start --attach ${toContainerName(node)}`,
    `ExecStop=${composeScriptPath} stop`,
    `TimeoutStopSec=${getStopSeconds(service) + 10}`,
    `Restart=${policy}`,
    ...restartDelaySettings,
    `SyslogIdentifier=${node}`,
    'SyslogLevelPrefix=no',
    'LogRateLimitIntervalSec=0',
  ];
  const setupUnit = [
    '[Unit]',
    ...dockerDependency,
    '[Service]',
    'Type=oneshot',
    `ExecStart=${composeScriptPath} set-up`,
  ];
  const units = [
    // A node that an older release created has its sshd on port 22.
    ...(usesSshPort ? [{ name: 'sshd.socket', command: 'stop' }] : []),
    {
      name: 'containerd.service',
      'drop-ins': [{ name: 'limits.conf', content: '[Service]\nLimitMEMLOCK=infinity\n' }],
    },
    { name: unit, content: `${serviceUnit.join('\n')}\n` },
    { name: composeSetupUnit, command: 'start', content: `${setupUnit.join('\n')}\n` },
  ];
  const files = [
    { path: '/etc/docker/daemon.json', content: JSON.stringify(dockerSettings) },
    restartDelayScript,
  ];
  return `#cloud-config\n${JSON.stringify({ write_files: files, coreos: { units } }, null, 2)}\n`;
}

/** Docker needs at least two characters. */
export function toContainerName(node: string): string {
  return node.length > 1 ? node : `${node}-1`;
}

function getRestartPolicy({ restart = 'no', deploy }: Service): {
  readonly policy: string;
  readonly attemptsMax: number;
} {
  const { restart_policy: override } = deploy ?? {};
  const [name = 'no', attempts = 0] = override
    ? [override.condition, override.max_attempts]
    : restart.split(':');
  if (name === 'on-failure') return { policy: name, attemptsMax: Number(attempts) };
  return { policy: ['no', 'none'].includes(name) ? 'no' : 'always', attemptsMax: 0 };
}
