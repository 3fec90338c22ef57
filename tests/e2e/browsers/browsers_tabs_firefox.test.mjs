// Tabs of a site that share a stream by /events.js, in Firefox.
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { tabsCases } from '../../harness/tabs_cases.mjs';

after(() => browsers.firefox.quit());
tabsCases('firefox', browsers.firefox);
