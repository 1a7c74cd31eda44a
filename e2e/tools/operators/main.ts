// The `npx nx trial-operators` command. It checks that `corral try --kubernetes` finds the bug in
// each sample controller, and nothing in the fixed version.
import { findTool } from '@corral/kit';
import { runSeries } from '../programs/series.js';
import { operators } from './operators.js';

const usage = `npx nx trial-operators -- [NAME...]

Runs \`corral try --kubernetes\` on sample controllers that each have a bug, and on their fixed versions.
NAME is one of ${operators.map(({ name }) => name).join(', ')}; the default is all of them.

Exit codes: 0 every bug was found; 1 a bug was missed, a fixed controller did not pass, a search aborted, or
kube-apiserver is missing; 2 usage error.
`;
const missingApiServerMessage =
  'kube-apiserver is neither in KUBEBUILDER_ASSETS nor on PATH. `setup-envtest use -p env` gets it, ' +
  "and conda-forge's kubernetes-server has it.";

const { KUBEBUILDER_ASSETS: assetsDir, TEST_ASSET_KUBE_APISERVER: apiServerOverride } = process.env;
const apiServer = apiServerOverride ?? findTool('kube-apiserver', process.env, [assetsDir ?? '']);

process.exitCode = await runSeries({
  name: 'operators',
  usage,
  placeholder: 'NAME',
  programs: operators,
  flags: ['--kubernetes'],
  skipReason: apiServer === undefined ? missingApiServerMessage : undefined,
  missedMax: { whenAll: 0, whenNamed: 0 },
  failureCode: 1,
});
