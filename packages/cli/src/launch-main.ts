// The entry point that `bin/corral` starts. It runs the bundle if that is up to date, and the
// compiled files otherwise. Both are the same program, but the bundle starts faster.
import { runBundle } from '@corral/kit/bundled';
import { requireNode } from '@corral/kit/needed-node';

requireNode(5);
if (!runBundle(new URL('bundle/', import.meta.url))) void import('./main.js');
