import { EventEmitter, once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { longSleep, startNode } from '../../../support/process-node.js';

it("finishes a boot only when the store's links are open, even if fleet's links open first", async () => {
  const events = new EventEmitter();
  const fleetOpened = once(events, 'fleet');
  const opened: string[] = [];
  const units = {
    etcd2: `ExecStart=/bin/${longSleep()}`,
    'fleet.service': `[Unit]\nAfter=etcd2.service\n[Service]\nExecStart=/bin/${longSleep()}`,
  };

  await startNode(units, '', {
    // Corral's drop-in would wait for fleetd's socket, so an empty file overrides it.
    prepareFiles: (root) => {
      const dir = join(root, 'etc/systemd/system/fleet.service.d');
      mkdirSync(dir, { recursive: true });
      writeFileSync(join(dir, '10-corral.conf'), '');
    },
    onServing: async (service, isUp) => {
      if (!isUp) return;
      if (service === 'store') await fleetOpened.then(() => setImmediate());
      opened.push(service);
      events.emit(service);
    },
  });

  expect(opened).toEqual(['fleet', 'store']);
});
