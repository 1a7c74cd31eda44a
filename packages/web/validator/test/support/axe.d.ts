// Declares the axe accessibility checker, which tests inject into the page.
import type axe from 'axe-core';

declare global {
  interface Window {
    readonly axe: typeof axe;
  }
}
