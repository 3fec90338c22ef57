import { convertToModelMessages, generateId, streamText, type UIMessage } from 'ai';
import { after, type NextRequest } from 'next/server';
import { writeAnswer } from 'sse-cluster/ai';
import { chatChannel } from '../../../lib/channel';
import { events } from '../../../lib/events';
import { model } from '../../../lib/model';
import { loadMessages, savePrompt, saveResponse } from '../../../lib/store';
import { currentUser } from '../../../lib/user';

// On a serverless platform, this is how many seconds a response may take.
export const maxDuration = 300;

export async function POST(request: NextRequest) {
  const user = await currentUser();
  if (!user) return new Response('Not signed in', { status: 401 });

  const body: { id: string; messages: UIMessage[]; run: string } = await request.json();
  const prompt = body.messages.at(-1);
  if (prompt?.role !== 'user') return new Response('Expected a user message', { status: 400 });
  const channel = chatChannel(user, body.id);
  const history = savePrompt(channel, prompt);

  const callModel = async (abortSignal: AbortSignal) => {
    const result = streamText({ model, messages: await convertToModelMessages(history), abortSignal });
    return result.toUIMessageStream({
      originalMessages: history,
      generateMessageId: generateId,
      onFinish: ({ responseMessage }) => saveResponse(channel, prompt, responseMessage),
    });
  };
  after(() => writeAnswer(events, channel, body, callModel));
  return new Response(null, { status: 202 });
}

export async function GET(request: NextRequest) {
  const user = await currentUser();
  if (!user) return new Response('Not signed in', { status: 401 });

  const chatId = request.nextUrl.searchParams.get('id') ?? '';
  return Response.json(loadMessages(chatChannel(user, chatId)));
}
