// The entry point that the bin script loads. It runs the bundle if that is up to date, and
// otherwise the compiled files. Both are the same program, but the bundle runs in a third of the
// time (node bench/cloudinit.js).
import { runBundle } from '@corral/kit/bundled';
import { requireNode } from '@corral/kit/needed-node';

requireNode();
if (!runBundle(new URL('bundle/', import.meta.url))) void import('./main.js');
