// Serves the dashboard with a fake cluster until Ctrl-C. Run `npm run build` first. The default
// port is 8099. With `large`, the cluster has 60 nodes and 10,000 events.
//
//   node packages/web/dashboard/test/support/serve-fake.js [PORT] [large]
import { join } from 'node:path';
import { defaultServerConditions, runnerImport } from 'vite';

const conditions = ['@corral/source', ...defaultServerConditions];
const { module } = await runnerImport(join(import.meta.dirname, 'serve-fake.ts'), {
  configFile: false,
  ssr: { resolve: { conditions } },
});
const url = await module.serveFake(Number(process.argv[2] ?? 8099), process.argv[3] === 'large');
process.stdout.write(`${url}\n`);
