using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using KvStore.Backups.Full;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;

namespace KvStore.Cli.Backups;

/// <summary>
/// An HTTP client for the backup requests to one node. All requests are idempotent, so they are retried if the connection fails.
/// A final failure throws <see cref="NodeUnavailableException"/>. Thread-safe.
/// </summary>
internal sealed class CheckpointClient(string place, ClientCredentials keys) : IDisposable
{
    private const int Attempts = 4;

    private static readonly TimeSpan BetweenAttempts = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Glance = TimeSpan.FromSeconds(10);

    /// <summary>Long enough for a checkpoint, which waits until the memtables are flushed.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(2);

    private readonly HttpClient _http = keys.NewClient(place, Timeout.InfiniteTimeSpan);

    public string Place => place;

    public Task Tell(HttpMethod method, string path, CancellationToken cancelled) =>
        AskOnce<DoneResponse>(method, path, cancelled);

    /// <summary>Sends a request with a short timeout and no retries.</summary>
    public Task<T> AskOnce<T>(HttpMethod method, string path, CancellationToken cancelled) =>
        Send(() => new HttpRequestMessage(method, path), Body<T>, attempts: 1, Glance, cancelled);

    public Task<T> Ask<T>(HttpMethod method, string path, CancellationToken cancelled) =>
        Send(() => new HttpRequestMessage(method, path), Body<T>, Attempts, RequestTimeout, cancelled);

    public Task Read(string path, long offset, Memory<byte> piece, CancellationToken cancelled) => Send(
        () => new HttpRequestMessage(HttpMethod.Get, path)
        {
            Headers = { Range = new RangeHeaderValue(offset, offset + piece.Length - 1) },
        },
        async (answer, limit) => (answer.Content.Headers.ContentRange?.From ?? 0) == offset
            ? await (await answer.Content.ReadAsStreamAsync(limit))
                .ReadAtLeastAsync(piece, piece.Length, cancellationToken: limit)
            : throw new NodeUnavailableException(
                $"{place} does not serve byte ranges. Configure its proxy to forward the Range header."),
        Attempts, RequestTimeout, cancelled);

    /// <summary>Returns null if the node no longer has that part of its log.</summary>
    public Task<LogPiece?> ReadLog(string path, CancellationToken cancelled) => Send<LogPiece?>(
        () => new HttpRequestMessage(HttpMethod.Get, path),
        async (answer, limit) => answer.StatusCode == HttpStatusCode.Gone ? null
            : answer.Headers.TryGetValues(NodeLog.LastHeader, out var values)
                && ulong.TryParse(values.First(), CultureInfo.InvariantCulture, out var last)
                ? new LogPiece(last, await Entries(answer.Content, limit))
                : throw new JsonException(),
        Attempts, RequestTimeout, cancelled);

    public void Dispose() => _http.Dispose();

    private async Task<T> Send<T>(
        Func<HttpRequestMessage> make, Func<HttpResponseMessage, CancellationToken, Task<T>> read, int attempts,
        TimeSpan timeout, CancellationToken cancelled)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
            limit.CancelAfter(timeout);
            try
            {
                using var request = make();
                var until = request.Headers.Range is null && typeof(T) != typeof(LogPiece)
                    ? HttpCompletionOption.ResponseContentRead
                    : HttpCompletionOption.ResponseHeadersRead;
                using var answer = await _http.SendAsync(request, until, limit.Token);
                if (answer.IsSuccessStatusCode || answer.StatusCode == HttpStatusCode.Gone)
                    return await read(answer, limit.Token);
                if (answer.StatusCode == HttpStatusCode.Unauthorized)
                    throw new NodeUnavailableException($"{place} does not accept the password in KV_PASSWORD.");
                if (answer.StatusCode != HttpStatusCode.ServiceUnavailable || attempt == attempts)
                    throw new NodeUnavailableException((await Body<ErrorResponse>(answer, limit.Token)).Message);
            }
            catch (Exception problem) when (problem is HttpRequestException or IOException or ObjectDisposedException)
            {
                if (attempt == attempts)
                    throw new NodeUnavailableException(
                        $"{place} does not answer ({problem.GetBaseException().Message.TrimEnd('.')}).");
            }
            catch (OperationCanceledException) when (!cancelled.IsCancellationRequested)
            {
                throw new NodeUnavailableException($"{place} did not answer within {timeout.TotalSeconds} seconds.");
            }
            catch (JsonException problem)
            {
                throw new NodeUnavailableException(
                    $"The server at {place} is not a node of this release ({problem.Message.TrimEnd('.')}).");
            }
            await Task.Delay(BetweenAttempts, cancelled);
        }
    }

    private static async Task<T> Body<T>(HttpResponseMessage answer, CancellationToken cancelled) =>
        await answer.Content.ReadFromJsonAsync<T>(ApiJson.Options, cancelled) ?? throw new JsonException();

    /// <summary>A piece with an ingested table can exceed the limit of other responses.</summary>
    private static async Task<byte[]> Entries(HttpContent content, CancellationToken cancelled)
    {
        await content.LoadIntoBufferAsync(BackupFolder.MaxObjectBytes, cancelled);
        return await content.ReadAsByteArrayAsync(cancelled);
    }
}
