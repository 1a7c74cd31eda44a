// The entry point of the `etcd` bin. Runs the bundle if it is up to date, and otherwise the
// compiled files, as launch-main.ts does for `etcd2`.
import { runBundle } from '@corral/kit/bundled';
import { requireNode } from '@corral/kit/needed-node';

requireNode();
if (!runBundle(new URL('etcd/bundle/', import.meta.url))) void import('./etcd-main.js');
