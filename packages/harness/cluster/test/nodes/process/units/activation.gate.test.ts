import { createSocket } from 'node:dgram';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { toUnitStatus } from '../../../../src/model/status/unit-status.js';
import { oneshot, startNode } from '../../../support/process-node.js';

it('activates services through timer, path and socket units', async () => {
  const services = {
    tidy: oneshot('/bin/sh -c "echo tidied"'),
    import: oneshot('/bin/sh -c "cat /srv/in/*; rm /srv/in/*"'),
    // Use a datagram socket, because a shell can read from it. The script also checks that
    // LISTEN_PID is its PID inside the sandbox.
    notes: 'ExecStart=/bin/sh -c \'test "$$LISTEN_PID" = "$$$$" && head -c 5 <&3\'',
  };
  const { node, root, waitForLog } = await startNode(
    {
      'tidy.timer': '[Timer]\nOnActiveSec=100ms\nOnCalendar=daily',
      'import.path': '[Path]\nDirectoryNotEmpty=/srv/in\nMakeDirectory=yes',
      'notes.socket': '[Socket]\nListenDatagram=4200',
      'data.mount': '[Mount]\nWhat=/dev/sda\nWhere=/data',
    },
    '',
    {
      prepareFiles(root) {
        const unitDir = join(root, 'etc/systemd/system');
        mkdirSync(unitDir, { recursive: true });
        for (const [name, lines] of Object.entries(services)) {
          writeFileSync(join(unitDir, `${name}.service`), `[Service]\n${lines}\n`);
        }
      },
    },
  );
  const client = createSocket('udp4');
  onTestFinished(() => void client.close());

  writeFileSync(join(root, 'srv/in/job'), 'a job\n');
  client.send('hello', 4200, node.plan.address);

  await waitForLog('tidy', 'tidied');
  await waitForLog('import', 'a job');
  await waitForLog('notes', 'hello');
  const { units } = await node.inspect();
  const statusByName = new Map(
    units.map(toUnitStatus).map(({ name, ...status }) => [name, status]),
  );
  for (const name of ['tidy.timer', 'import.path', 'notes.socket']) {
    expect(statusByName.get(name)).toEqual({ state: 'active' });
  }
  expect(statusByName.get('data.mount')).toEqual({
    state: 'skipped',
    reason: 'process nodes cannot mount file systems; use --runtime docker',
  });
});
