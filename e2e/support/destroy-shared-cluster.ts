// A setup file that destroys the shared cluster at the end of each test file. vitest runs it once
// per file, even if files share a process.
import { afterAll } from 'vitest';
import { destroySharedCluster } from './fixtures.js';

afterAll(destroySharedCluster, 60_000);
