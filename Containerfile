# The images of zooctl. 'make dist' fills the build context. See docs/guides/install.md for the build commands.
FROM scratch AS base
# Only BuildKit sets TARGETARCH. With an empty value, COPY would copy the directories of all architectures.
ARG TARGETARCH
COPY ["image/${TARGETARCH:?pass --build-arg TARGETARCH=amd64 or arm64}/", "/"]
LABEL org.opencontainers.image.source=https://github.com/zooctl/zooctl
ENV HOME=/tmp
ENTRYPOINT ["/zooctl"]

# A ZooKeeper server for development and tests. See docs/guides/server-image.md.
FROM base AS server
ARG TARGETARCH
COPY image/server-${TARGETARCH}/ /
ENV PATH=/bin:/ ZOOCFGDIR=/conf ZOOCTL_SERVER_IMAGE=1
USER 1000:1000
VOLUME /data /datalog
EXPOSE 2181
HEALTHCHECK --interval=3s --start-period=30s CMD ["/zooctl", "server", "status", "--config", "/conf/zoo.cfg"]
ENTRYPOINT ["/bin/entrypoint.sh"]
CMD ["server", "--config", "/conf/zoo.cfg"]

# The last stage is the default target.
FROM base AS client
