export { AuthorizePage } from "./sign-in/AuthorizePage";
export { LinkPage } from "./sign-in/LinkPage";
export { ProviderReturnPage } from "./sign-in/ProviderReturnPage";
export { ResetPage } from "./sign-in/ResetPage";
export { SignInPage } from "./sign-in/SignInPage";
export { SignUpPage } from "./sign-in/SignUpPage";
export { TwoFactorPage } from "./sign-in/TwoFactorPage";
export { WelcomePage } from "./sign-in/WelcomePage";
