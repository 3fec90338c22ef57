# The image of your nodes. It includes the plugin SDK, and its Debian release has the matching compiler.
ARG NODE_IMAGE=sse-cluster:@VERSION@

FROM ${NODE_IMAGE} AS build
USER root
# Add the -dev packages of the libraries that your plugin uses.
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends g++ make cmake nlohmann-json3-dev
COPY . /source
RUN cmake -S /source -B /build -DCMAKE_BUILD_TYPE=Release && \
    cmake --build /build -j "$(nproc)" && \
    ctest --test-dir /build --output-on-failure && \
    cmake --install /build --prefix /plugins --strip

# The chart's extraPlugins copies /plugins from this image. You can also run the image as a node that has the plugin.
FROM ${NODE_IMAGE}
COPY --from=build /plugins /plugins
ENV PLUGINS_PATH=/plugins
# Fails if the plugin cannot be loaded without the packages of the build stage.
RUN sse-cluster plugins @KIND@/@NAME@
