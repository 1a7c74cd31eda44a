// The command behind `npm run trial:operators`: `corral try --kubernetes` finds the mistake of each controller, and
// nothing in the mended one.
import { findTool } from '@corral/kit';
import { runSeries } from '../programs/series.js';
import { operators } from './operators.js';

const usage = `npm run trial:operators -- [NAME...]

Runs \`corral try --kubernetes\` with controllers that have a mistake, and with the same ones mended.
NAME is one of ${operators.map(({ name }) => name).join(', ')}; without any, all of them.

Exit codes: 0 every mistake was found; 1 one was not, a fixed
controller did not pass, a trial broke off, or kube-apiserver is missing; 2 usage.
`;
const missing =
  'kube-apiserver is neither in KUBEBUILDER_ASSETS nor on PATH. `setup-envtest use -p env` gets it, ' +
  "and conda-forge's kubernetes-server has it.";

const { KUBEBUILDER_ASSETS: assets, TEST_ASSET_KUBE_APISERVER: named } = process.env;
const apiServer = named ?? findTool('kube-apiserver', process.env, [assets ?? '']);

process.exitCode = await runSeries({
  name: 'operators',
  usage,
  placeholder: 'NAME',
  programs: operators,
  flags: ['--kubernetes'],
  obstacle: apiServer === undefined ? missing : undefined,
  missedMax: { ofAll: 0, ofNamed: 0 },
  failureCode: 1,
});
