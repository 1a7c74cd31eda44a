// Tests `hasKey`, which is used to wait for a key and must also find keys written with the v3 API.
import { expect, it } from 'vitest';
import { stoppedStatus } from '../../src/model/status/status.js';
import { hasKey } from '../../src/client/store-clients.js';
import { testPlan } from '../support/plan.js';
import { serve } from '../support/serve.js';

/** The server holds the single v3 key `name`. Returns its URL. */
async function startFakeStore(name: string): Promise<string> {
  const key = Buffer.from(name).toString('base64');
  const { url } = await serve((request, response) => {
    if (request.url !== '/v3/kv/range') return void response.writeHead(404).end();
    request.setEncoding('utf8').on('data', (text: string) => {
      const isMatch = (JSON.parse(text) as { readonly key: string }).key === key;
      const kvs = isMatch ? [{ key, mod_revision: '2' }] : [];
      response.end(JSON.stringify({ header: { revision: '2' }, kvs }));
    });
  });
  return url;
}

it.each([
  ['hello', true, true],
  ['/hello', true, true],
  ['hallo', true, false],
  ['hello', false, false],
])(
  'with the stored v3 key `%s` and enableV3=%s, looking up `/hello` returns %s',
  async (name, enableV3, expected) => {
    const plan = testPlan({ name: 'k', enableV3 });
    const stopped = stoppedStatus(plan);
    const clientUrls = [await startFakeStore(name)];
    const status = { ...stopped, nodes: stopped.nodes.map((node) => ({ ...node, clientUrls })) };

    expect(await hasKey(plan, status, '/hello')).toBe(expected);
  },
);
