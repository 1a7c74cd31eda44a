// Tests the states that the status reports for one-shot units.
import { test } from 'corral/vitest';
import { expect } from 'vitest';
import { describeEachRuntime } from '../../support/each-runtime.js';

const commands = {
  succeeds: 'ExecStart=/bin/true',
  tolerated: 'ExecStart=-/bin/false',
  fails: 'ExecStart=/bin/false',
  'fails-after': 'ExecStart=/bin/true\nExecStartPost=/bin/false',
};
const names = Object.keys(commands).map((name) => `${name}.service`);

// The target refers to the units, because systemd forgets an inactive unit that nothing refers to.
const text = `#cloud-config
coreos:
  etcd2:
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://$private_ipv4:2379
  units:
    - name: etcd2.service
      command: start
${Object.values(commands)
  .map(
    (lines, i) => `    - name: ${names[i]}
      enable: true
      content: ${JSON.stringify(`[Service]\nType=oneshot\n${lines}\n[Install]\nWantedBy=multi-user.target\n`)}
`,
  )
  .join('')}`;

describeEachRuntime('one-shot units on %s nodes', { timeout: 120_000 }, (runtime) => {
  const it = test.extend('spec', {
    runtime,
    central: 1,
    workers: 0,
    cloudConfigs: { central: { file: 'central.yaml', text } },
  });

  it('a failed unit is not completed after reset-failed', async ({ cluster }) => {
    const script = `for unit in ${names.join(' ')}; do systemctl start $unit; done; systemctl reset-failed`;
    await cluster.exec('n1', ['sh', '-c', script]);

    const { userUnits = [] } = (await cluster.status({ fresh: true })).nodes[0]!;

    expect(Object.fromEntries(userUnits.map(({ name, state }) => [name, state]))).toEqual({
      'succeeds.service': 'completed',
      'tolerated.service': 'completed',
      'fails.service': 'stopped',
      'fails-after.service': 'stopped',
    });
  });
});
