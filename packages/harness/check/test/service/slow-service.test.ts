// Tests when a timeout mentions the host's load.
import { expect, it } from 'vitest';
import { describeSlowness } from '../../src/service/slow-service.js';

it.for([
  [3.9, 'it may only be slow'],
  [9.94, 'it may only be slow, because the host was overloaded (load average 9.9 on 2 cores)'],
] as const)('describes a load of %d on two cores', ([load, text]) => {
  expect(describeSlowness({ load, cores: 2 })).toBe(text);
});
