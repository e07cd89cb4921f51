using System.Net.Security;
using KvStore.Transport.Tls;

namespace KvStore.Cli.Nodes;

/// <summary>
/// Sends HTTPS requests with the present content of the certificate files, so that a command that runs for months, such as a
/// continuous backup, outlives its first certificate. Owner: one HTTP client. Thread-safe.
/// <para>Invariant: files that do not load change nothing, because a certificate and its key are not replaced at once.</para>
/// </summary>
internal sealed class ReloadingTlsHandler : HttpMessageHandler
{
    private readonly IReadOnlyList<string> _files;
    private readonly Func<SslClientAuthenticationOptions> _load;
    private readonly Lock _gate = new();
    private HttpMessageInvoker _current;
    private string _digest;

    /// <param name="files">The files to follow.</param>
    /// <param name="load">Reads them, or throws a <see cref="CliException"/>.</param>
    public ReloadingTlsHandler(IReadOnlyList<string> files, Func<SslClientAuthenticationOptions> load)
    {
        _files = files;
        _load = load;
        _digest = WatchedFiles.DigestOf(files);
        _current = NewInvoker();
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        Current().SendAsync(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing) _current.Dispose();
        base.Dispose(disposing);
    }

    private HttpMessageInvoker NewInvoker() => new(new SocketsHttpHandler { SslOptions = _load() });

    private HttpMessageInvoker Current()
    {
        lock (_gate)
        {
            var digest = WatchedFiles.DigestOf(_files);
            if (digest == _digest) return _current;
            _digest = digest;
            try
            {
                // The previous one is not disposed, which would fail its requests. It closes its connections once they are idle.
                _current = NewInvoker();
            }
            catch (CliException)
            {
                Console.Error.WriteLine(
                    "kv: the files of KV_CA, KV_CERT or KV_KEY have changed, and are not valid. The previous ones stay in use.");
            }
            return _current;
        }
    }
}
