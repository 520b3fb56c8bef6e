# The web process and nothing else. `scripts/image` builds this.
FROM scratch
COPY portcullis-web /portcullis-web
# The licences of the project, and the third-party notices.
COPY licenses /licenses
COPY CHANGELOG.md /CHANGELOG.md
USER 65532:65532
ENTRYPOINT ["/portcullis-web"]
CMD ["--listen", "0.0.0.0:8080"]
