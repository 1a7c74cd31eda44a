// The bin starts this: the bundle where there is a new one, else the compiled files themselves. Both are
// the same program; the bundle starts sooner.
import { runBundle } from '@corral/kit/bundled';
import { requireNode } from '@corral/kit/needed-node';

requireNode(5);
if (!runBundle(new URL('bundle/', import.meta.url))) void import('./main.js');
