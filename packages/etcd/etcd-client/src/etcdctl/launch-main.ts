// The entry point that the bin script loads. It runs the bundle if the bundle is up to date, and
// the compiled files otherwise. The bundle is the same program, but starts faster (measured by
// `node bench/etcdctl.js`).
import { runBundle } from '@corral/kit/bundled';
import { requireNode } from '@corral/kit/needed-node';

requireNode();
if (!runBundle(new URL('../bundle/', import.meta.url))) void import('./main.js');
