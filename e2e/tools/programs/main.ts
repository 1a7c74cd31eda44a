// The `npx nx trial-programs` command. It checks that `corral try` finds the bug in each sample
// program, and nothing in the fixed version.
import { programs } from './programs.js';
import { runSeries } from './series.js';

const usage = `npx nx trial-programs -- [PROGRAM...]

Runs \`corral try\` on sample applications that each have a bug, and on their fixed versions.
PROGRAM is one of ${programs.map(({ name }) => name).join(', ')}; the default is all of them.

Exit codes: 0 every bug was found by a fault that exposes it, and every fixed program survived; 9 a bug was missed,
a fixed program did not pass, a search aborted, or no fault was injected; 2 usage error.
`;

process.exitCode = await runSeries({
  name: 'programs',
  usage,
  placeholder: 'PROGRAM',
  programs,
  flags: [],
  missedMax: { whenAll: 0, whenNamed: 0 },
  failureCode: 9,
});
