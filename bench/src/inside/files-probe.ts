// Inside a member: how often each function has run, by V8's precise coverage.
import { Session } from 'node:inspector';
import type { Profiler } from 'node:inspector';
import { answerWith } from './probed-trio.js';

const session = new Session();
session.connect();
session.post('Profiler.enable');
session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false });

answerWith(import.meta.url, () => {
  let scripts: readonly Profiler.ScriptCoverage[] = [];
  // A session with its own thread answers at once. The counts begin anew.
  session.post('Profiler.takePreciseCoverage', (_error, { result }) => (scripts = result));
  return scripts;
});
