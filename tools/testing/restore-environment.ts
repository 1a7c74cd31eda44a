// Setup file for all tests. vitest undoes `vi.stubEnv` only before the next test, so the worker's next
// file would load with the stubs of this file's last test, and might skip its tests because of them.
import { afterAll, vi } from 'vitest';

afterAll(() => {
  vi.unstubAllEnvs();
});
