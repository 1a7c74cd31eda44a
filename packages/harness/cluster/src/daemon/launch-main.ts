// The daemon's entry point in a Git clone. It runs the bundle if that is up to date, and otherwise
// the compiled files. Both are the same program, but the bundle starts faster.
import { runBundle } from '@corral/kit/bundled';

if (!runBundle(new URL('../bundle/', import.meta.url))) void import('./main.js');
