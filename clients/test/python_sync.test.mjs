import { here, python } from './library.mjs';
import { playScenes } from './scenes.mjs';

playScenes('Python, sync', (file) => python([`${here}/job.py`, 'sync', file]));
