// A setup file that destroys the shared cluster at the end of each test file. vitest runs it once
// per file, even if files share a process.
import { afterAll } from 'vitest';
import { endShared } from './world.js';

afterAll(endShared, 60_000);
