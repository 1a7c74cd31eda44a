// Declares `window.axe`, the accessibility checker that browser tests inject into a page.
import type axe from 'axe-core';

declare global {
  interface Window {
    readonly axe: typeof axe;
  }
}
