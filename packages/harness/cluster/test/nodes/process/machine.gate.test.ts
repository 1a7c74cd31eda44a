// Tests which programs of a process node get disk, power and clock faults.
import { expect, it } from 'vitest';
import { writeCode } from '../../../src/model/installation/code-files.js';
import { healthyMachineRule } from '../../../src/model/runtime/machine-faults.js';
import { nodeDevDir } from '../../../src/nodes/process/environment/mapping.js';
import { startNode } from '../../support/process-node.js';

const printYear = 'setInterval(() => console.log(new Date().getFullYear()), 50);';

it("shifts the clock of Corral's programs, but cannot break the disk of a wrapped etcd2", async () => {
  const programs = ['fleetd', 'flanneld', 'locksmithd', 'etcd2'];
  const units = programs.map((name) => [name, `ExecStart=/usr/bin/env ${name}`] as const);
  const { node, waitForLog } = await startNode(Object.fromEntries(units), '', {
    prepareFiles(root) {
      for (const name of programs) writeCode(nodeDevDir(root), name, printYear);
    },
  });
  await Promise.all(programs.map((name) => waitForLog(name, /^20\d\d$/m)));
  const reason = await node.machine!.findUnsupportedReason();
  await node.kill();
  const clockOffsetMs = Date.UTC(3000, 6) - Date.now();
  await node.machine!.setRule({ ...healthyMachineRule, clockOffsetMs });
  await node.start();

  await Promise.all(programs.map((name) => waitForLog(name, /^3000$/m)));
  expect(reason).toContain('starts etcd2 through another program');
});
