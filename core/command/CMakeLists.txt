sse_room(command ROOMS kernel client archive net config base)

include(PluginTemplates)
sse_embed_plugin_templates(sse_command)
