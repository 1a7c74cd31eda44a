// Launches the browser that all tests in a file share.
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import type { Browser } from 'playwright-core';

export const hasBrowser = hasBrowserFor('the validator page');

export function startBrowser(): Promise<Browser> {
  return chromium.launch(browserOptions);
}
