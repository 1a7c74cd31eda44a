// The command behind `npm run trial:programs`: `corral try` finds the mistake of each program, and nothing in the
// mended one.
import { programs } from './programs.js';
import { runSeries } from './series.js';

const usage = `npm run trial:programs -- [PROGRAM...]

Runs \`corral try\` with programs that have a mistake, and with the same ones mended.
PROGRAM is one of ${programs.map(({ name }) => name).join(', ')}; without any, all of them.

Exit codes: 0 every bug was found by a fault that exposes it, and every fixed program survived; 9 a bug was missed,
a fixed program did not pass, a trial broke off, or nothing was tried; 2 usage.
`;

process.exitCode = await runSeries({
  name: 'programs',
  usage,
  placeholder: 'PROGRAM',
  programs,
  flags: [],
  missedMax: { ofAll: 0, ofNamed: 0 },
  failureCode: 9,
});
