using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api;

/// <summary>Turns the records of the contract into responses.</summary>
internal static class ApiResults
{
    public static IResult Of<T>(T body, int? status = null)
        where T : ApiResponse =>
        Results.Json(body, ApiJson.Options, statusCode: status);

    public static IResult Done() => Of(DoneResponse.Instance);

    public static IResult Refused(int status, string message) => Of(ErrorResponse.Refused(message), status);

    /// <summary>Returns a refusal with the fields of a <see cref="ChangeResponse"/>.</summary>
    public static IResult RefusedChange(int status, string message) =>
        Of(ErrorResponse.Refused(message).WithEmptyEpoch(), status);

    /// <summary>Returns the response to a request that may have been applied.</summary>
    public static IResult Unknown(int status, string message) => Of(ErrorResponse.Unknown(message), status);
}
