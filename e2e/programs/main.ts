// The command behind `npm run trial:programs`: `corral try` finds the mistake of each program, and nothing in the
// mended one.
import { programs } from './programs.js';
import { runSeries } from './series.js';

const usage = `npm run trial:programs -- [PROGRAM...]

Runs \`corral try\` with programs that have a mistake, and with the same ones mended.
PROGRAM is one of ${programs.map(({ name }) => name).join(', ')}; without any, all of them.

Exit codes: 0 at most one mistake was not found, 2 usage, 9 more were not, a mended program was reported, or a
trial broke off.
`;

process.exitCode = await runSeries({
  name: 'programs',
  usage,
  placeholder: 'PROGRAM',
  programs,
  flags: [],
  missedMax: { ofAll: 1, ofNamed: 1 },
  failureCode: 9,
});
