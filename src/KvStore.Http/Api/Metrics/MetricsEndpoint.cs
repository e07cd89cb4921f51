using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Net.Http.Headers;

namespace KvStore.Http.Api.Metrics;

/// <summary>Serves <c>/metrics</c>, in the format and encoding that the scraper asks for.</summary>
internal static class MetricsEndpoint
{
    private const string OpenMetrics = "application/openmetrics-text", Text = "text/plain", Gzip = "gzip";

    public static void Map(IEndpointRouteBuilder routes, MetricsScraper scraper) =>
        routes.Map("/metrics", context => Serve(context, scraper)).Needs(RouteRule.Read).Returns(ResponseShape.Text);

    private static Task Serve(HttpContext context, MetricsScraper scraper)
    {
        var headers = context.Request.GetTypedHeaders();
        var isOpenMetrics = PrefersOpenMetrics(headers.Accept);
        var body = Encoding.UTF8.GetBytes(scraper.Scrape(isOpenMetrics));
        var response = context.Response;
        response.ContentType =
            isOpenMetrics ? $"{OpenMetrics}; version=1.0.0; charset=utf-8" : $"{Text}; version=0.0.4; charset=utf-8";
        response.Headers.Vary = "Accept, Accept-Encoding";
        if (headers.AcceptEncoding.Any(encoding => encoding.Value == Gzip && encoding.Quality is not 0))
        {
            response.Headers.ContentEncoding = Gzip;
            body = Compress(body);
        }
        response.ContentLength = body.Length;
        return response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }

    private static bool PrefersOpenMetrics(IList<MediaTypeHeaderValue> accepted)
    {
        var known = accepted.Where(type => type.MediaType.Value is OpenMetrics or Text && type.Quality is not 0);
        return known.MaxBy(type => type.Quality ?? 1)?.MediaType.Value == OpenMetrics;
    }

    private static byte[] Compress(byte[] body)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest)) gzip.Write(body);
        return compressed.ToArray();
    }
}
