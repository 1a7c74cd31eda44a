// The location of test clusters. The CLI imports this module indirectly, so it must not import vitest.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { currentUserId } from '@corral/kit';

/** The CORRAL_HOME of test clusters. All test runs of the current user share it. */
export const testHome = join(tmpdir(), `corral-tests-${currentUserId()}`);
