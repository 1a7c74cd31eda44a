// The entry point of the `etcd2` bin. Runs the bundle if it is up to date, and otherwise the
// compiled files. Both are the same program, but the bundle starts serving in 60% of the time (node
// bench/startup.js).
import { runBundle } from '@corral/kit/bundled';
import { requireNode } from '@corral/kit/needed-node';

requireNode();
if (!runBundle(new URL('bundle/', import.meta.url))) void import('./main.js');
