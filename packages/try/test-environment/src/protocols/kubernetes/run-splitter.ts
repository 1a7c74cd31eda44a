// When one process runs a batch of tests, records each test as a separate run.
import { systemClock } from '@corral/kit';
import type { Testbed } from '@corral/kubernetes';
import type { RunSplitter } from '@corral/fault-search';
import type { RecordedOutput } from '../../temporary-cluster/recorded-output.js';

export function createRunSplitter(testbed: Testbed, output: RecordedOutput): RunSplitter {
  const { witness: faultProxy } = testbed;
  const recorder = testbed.createTestRecorder();
  let start = { wallTime: 0, time: 0 };
  return {
    async startTest({ failure: fault, vocabulary, spares, pause, keepsObjects }) {
      if (!(await recorder.start({ keepsObjects }))) return false;
      start = { wallTime: systemClock.wallTime(), time: systemClock.now() };
      faultProxy.startTest({
        spares,
        pause,
        ...(fault && { failure: fault }),
        ...(vocabulary && { vocabulary }),
      });
      return true;
    },

    async finishTest() {
      const requests = faultProxy.finishTest();
      const lengthMs = systemClock.now() - start.time;
      const objectChanges = await recorder.finishTest();
      const { usesDirect, fixedPorts } = faultProxy;
      const lines = output.lines.filter(({ at }) => at >= start.wallTime);
      return {
        from: start.wallTime,
        lengthMs,
        output: lines,
        seen: requests,
        objectChanges,
        usesDirect,
        fixedPorts,
      };
    },
  };
}
