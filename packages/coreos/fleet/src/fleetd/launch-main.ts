// The entry point of the `fleetd` bin. Runs the bundle, which starts faster, if it is up to date, and
// otherwise the compiled files.
import { runBundle } from '@corral/kit/bundled';
import { requireNode } from '@corral/kit/needed-node';

requireNode();
if (!runBundle(new URL('../bundle/', import.meta.url))) void import('./main.js');
