// Types for axe-core, the accessibility checker, which tests inject into the page.
import type axe from 'axe-core';

declare global {
  interface Window {
    readonly axe: typeof axe;
  }
}
