// Runs examples/app on an imitated Mac, as a user would, and then runs the example's own test.
import { describe, expect, it } from 'vitest';
import { baseImageSkipReason, useBaseImage } from '../../../support/base-image.js';
import { imitationSkipReason, runOnMacOs } from '../../../support/macos/index.js';

const script = String.raw`
cp -R examples/app ~/app
cd ~/app
image=corral-test/mac-app:$RANDOM
tar -cf - web | docker import - $image
trap 'docker rmi $image; corral down --all' EXIT
corral up --load-image worker=$image
curl -fsS --retry 30 --retry-delay 1 --retry-all-errors localhost:8080
echo 'An edited page' >web/index.html
curl -fsS localhost:8080
corral node load-image $image
`;

describe.skipIf(imitationSkipReason ?? baseImageSkipReason)(
  'examples/app on macOS',
  { timeout: 300_000 },
  () => {
    useBaseImage();

    it('is served on localhost, shows an edit, and receives an image', async ({ signal }) => {
      const { code, stdout, stderr } = await runOnMacOs(script, { signal });
      expect(code, stderr).toBe(0);
      expect(stdout).toMatch(/Hello from w1[^]*An edited page[^]*1 loaded, 1 skipped/);
    });

    it('passes its test', async ({ signal }) => {
      const { code, stdout, stderr } = await runOnMacOs('vitest run examples/app', { signal });
      expect(code, `${stdout}${stderr}`).toBe(0);
    });
  },
);
