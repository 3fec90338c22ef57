import { here, python } from './library.mjs';
import { playScenes } from './scenes.mjs';

playScenes('Python, async', (file) => python([`${here}/job.py`, 'async', file]));
