using System.Text;
using System.Text.Json;

namespace KvStore.Http.Contracts.Tables;

/// <summary>The body of <c>POST /v1/tables/{table}/items</c>.</summary>
/// <param name="Items">In DynamoDB's JSON.</param>
internal sealed record TableWriteRequest(IReadOnlyList<JsonElement> Items)
{
    public static readonly string ItemsField = ApiJson.NameOf(nameof(Items));

    /// <summary>Returns the body for items that are JSON already, without parsing them again.</summary>
    public static byte[] Encode(IEnumerable<string> items) =>
        Encoding.UTF8.GetBytes($$"""{"{{ItemsField}}":[{{string.Join(',', items)}}]}""");
}
